/** A typing error in a command: said before the service is down. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { checkApply } from "../../configuration/apply.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import {
  findings,
  missingChecks,
  missingPrograms,
  missingUnits,
  withLacks,
} from "../../daemon/machine/programs.ts";

const WEB = `cluster: shop
nodes:
  - {name: alpha, addresses: [10.0.0.1]}
  - {name: beta, addresses: [10.0.0.2]}
  - {name: gamma, addresses: [10.0.0.3], role: witness}
groups:
  - name: web
    members:
      - address: 10.0.0.100/24
      - command: [/bin/slepe, "1000"]
    prefers: [alpha]
`;
const context = { current: null, cards: new Map() };

function checked(yaml: string, self: string, before: string | null = null) {
  const source = parseYaml("c.yaml", yaml);
  const known = before === null ? null : checkApply(parseYaml("c.yaml", before), context);
  const verdict = checkApply(source, context);
  const lacks = verdict.ok ? [...missingPrograms(verdict.document), ...missingChecks(verdict.document)] : [];
  return withLacks(verdict, lacks, source, known?.ok ? known.document : null, self);
}
const problems = (...args: Parameters<typeof checked>): string[] => {
  const verdict = checked(...args);
  return verdict.ok ? [] : verdict.problems.map(({ line, field, text }) => `${line}: ${field}: ${text}`);
};
const warnings = (...args: Parameters<typeof checked>): string[] => {
  const verdict = checked(...args);
  return verdict.ok ? verdict.warnings.filter((text) => text.includes("cannot run")) : ["refused"];
};

test("a command that does not exist on the node that its group prefers is refused, with its line", () => {
  assert.deepEqual(problems(WEB, "alpha"), [
    "10: groups[0].members[1].command[0]: on alpha, which web prefers, " +
      'the command "/bin/slepe" is not there or not executable; give its full path',
  ]);
  const short = WEB.replace(/ {4}members[\s\S]*$/, "    command: [slepe]\n    prefers: [alpha]\n");
  assert.match(
    problems(short, "alpha").join(),
    /^8: groups\[0\]\.command\[0\]: .*"slepe" is in no folder of PATH/,
  );
  assert.deepEqual(problems(WEB.replace("slepe", "sleep"), "alpha"), []);
});

test("on another node, and where it was so before, it is a warning", () => {
  const expected = /^group web: it cannot run on beta: the command "\/bin\/slepe" is not there/;
  assert.match(warnings(WEB, "beta").join(), expected);
  assert.equal(warnings(WEB, "alpha", WEB).length, 1);
  assert.deepEqual(warnings(WEB, "gamma"), []);
});

test("a node that lacks the program of a group says so before it is given the group", () => {
  const verdict = checkApply(parseYaml("c.yaml", WEB), context);
  assert.ok(verdict.ok);
  const found = missingPrograms(verdict.document);
  assert.deepEqual(
    found.map(({ group, member }) => [group, member]),
    [["web", "service"]],
  );
  // It may lie on the file system that the service before it mounts.
  const mounted = WEB.replace(
    "      - command: [/bin/sl",
    "      - unit: data.service\n      - command: [/bin/sl",
  );
  const later = checkApply(parseYaml("c.yaml", mounted), context);
  assert.deepEqual(later.ok && missingPrograms(later.document), []);
});

test("a machine without perl can run no service, and says which package brings it", () => {
  const source = parseYaml("c.yaml", WEB.replace('command: [/bin/slepe, "1000"]', "unit: nginx.service"));
  const verdict = checkApply(source, context);
  assert.ok(verdict.ok);
  assert.deepEqual(missingPrograms(verdict.document), []);
  const refused = withLacks(
    verdict,
    missingPrograms(verdict.document, { path: "/nowhere" }),
    source,
    null,
    "alpha",
  );
  assert.match(
    refused.ok ? "" : refused.problems.map(({ text }) => text).join(),
    new RegExp(
      "^on alpha, which web prefers, no service can be guarded: " +
        "the program perl is missing; install it \\(Debian: perl-base\\)$",
    ),
  );
});

test("where the group runs, a missing program is refused without a preference, also in a later service", () => {
  const before = WEB.replace("slepe", "sleep").replace(
    "    prefers: [alpha]",
    '      - command: [/bin/sleep, "2000"]\n        name: second',
  );
  const after = before.replace('/bin/sleep, "2000"', '/bin/slepe, "2000"');
  const source = parseYaml("c.yaml", after);
  const [was, verdict] = [parseYaml("c.yaml", before), source].map((each) => checkApply(each, context));
  assert.ok(was?.ok && verdict?.ok);
  const running = new Map(was.document.groups.map((group) => [group.name, group]));
  const lacks = missingPrograms(verdict.document, { running });
  const refused = withLacks(verdict, lacks, source, was.document, "alpha", running);
  assert.match(
    refused.ok ? "" : refused.problems.map(({ field, text }) => `${field}: ${text}`).join(),
    /^groups\[0\]\.members\[2\]\.command\[0\]: on alpha, where web runs, the command "\/bin\/slepe" is not there/,
  );
  // The file system that it lies on may come with the service before it, if that one is another than the one that runs.
  const mounted = checkApply(parseYaml("c.yaml", after.replace('"1000"', '"999"')), context);
  assert.deepEqual(mounted.ok && missingPrograms(mounted.document, { running }), []);
});

test("a unit that systemd does not know is refused in the same way", async () => {
  const yaml = WEB.replace('command: [/bin/slepe, "1000"]', "unit: ngnix.service");
  const source = parseYaml("c.yaml", yaml);
  const verdict = checkApply(source, context);
  assert.ok(verdict.ok);
  const state = { active: "inactive", result: "success", file: "", loaded: false, cgroup: "" };
  const lacks = await missingUnits(verdict.document, async () => new Map([["ngnix.service", state]]));
  const refused = withLacks(verdict, lacks, source, null, "alpha");
  assert.ok(!refused.ok);
  assert.deepEqual(
    [refused.problems[0]?.line, refused.problems[0]?.field],
    [10, "groups[0].members[1].unit"],
  );
  assert.match(refused.problems[0]?.text ?? "", /^on alpha, which web prefers, .* ngnix\.service/);
});

test("a missing check program is reported, because it would restart a healthy service", () => {
  const yaml = WEB.replace("slepe", "sleep").replace(
    '"1000"]',
    '"1000"]\n        check: {command: [pg_isredy]}',
  );
  assert.deepEqual(problems(yaml, "alpha"), [
    "11: groups[0].members[1].check.command[0]: on alpha, which web prefers, " +
      `the command "pg_isredy" is in no folder of PATH (${process.env.PATH}); give its full path`,
  ]);
  assert.match(warnings(yaml, "beta").join(), /^group web: the check of service cannot run on beta: /);
  const verdict = checkApply(parseYaml("c.yaml", yaml), context);
  const [found] = findings(verdict.ok ? missingChecks(verdict.document) : []);
  assert.equal(found?.advice, true, "the service may well run here");
});

test("a mount's own check may be on its disk", () => {
  const mounting = (program: string): string =>
    `${WEB.slice(0, WEB.indexOf("groups:"))}groups:
  - name: web
    members: [{filesystem: none, type: tmpfs, at: /srv/d1, check: {command: [${program}]}}]`;
  assert.deepEqual(problems(mounting("/srv/d1/check"), "alpha"), []);
  assert.match(
    problems(mounting("/srv/d2/check"), "alpha")
      .concat(warnings(mounting("/srv/d2/check"), "alpha"))
      .join(),
    /is not there/,
  );
});

test("a check's missing ca is reported like a missing program", () => {
  const trusting = (ca: string): string =>
    WEB.replace("slepe", "sleep").replace(
      '"1000"]',
      `"1000"]\n        check: {http: "https://10.0.0.100/", ca: "${ca}"}`,
    );
  assert.match(problems(trusting("/nope"), "alpha").join(), /^11: .*check\.ca: .*"\/nope" cannot be read/);
  assert.match(warnings(trusting("/nope"), "beta").join(), /cannot run on beta: the ca/);
  assert.match(warnings(trusting("/nope"), "alpha", trusting("/nope")).join(), /cannot run on alpha/);
  assert.match(problems(trusting("/etc"), "alpha").join(), /is not a file/);
  assert.deepEqual(warnings(trusting(import.meta.filename), "alpha"), []);
});

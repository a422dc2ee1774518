/** Shares one subscription to the engine among all clients, so that their number costs the engine nothing. */
import type { LeaseState } from "../messages.ts";
import type { ClusterView, LeaseView } from "../port.ts";

export function sharedChanges(onChange: ClusterView["onChange"]): ClusterView["onChange"] {
  const listeners = new Set<() => void>();
  let stop = (): void => {};
  return (listener) => {
    const own = (): void => listener();
    if (listeners.size === 0) {
      stop = onChange(() => {
        for (const each of [...listeners]) each();
      });
    }
    listeners.add(own);
    return () => {
      if (listeners.delete(own) && listeners.size === 0) stop();
    };
  };
}

type Listener = (state: LeaseState) => void;

/** The watchers of one name, or of all leases. */
interface Topic {
  readonly listeners: Set<Listener>;
  /** What a new watcher gets first: the held leases, and then `last`. */
  readonly held: Map<string, LeaseState>;
  /** The end of the list of all leases, or the state of a single free lease. */
  last: LeaseState | null;
  stop: () => void;
}

export function sharedWatches(watch: LeaseView["watch"]): LeaseView["watch"] {
  const topics = new Map<string, Topic>();
  const open = (name: string): Topic => {
    const topic: Topic = { listeners: new Set(), held: new Map(), last: null, stop: () => {} };
    topic.stop = watch(name, (state) => {
      if (state.held) topic.held.set(state.name, state);
      else topic.held.delete(state.name);
      if (state.event === "all") topic.last = state;
      else if (name !== "") topic.last = state.held ? null : { ...state, token: "", event: "released" };
      for (const listener of [...topic.listeners]) listener(state);
    });
    topics.set(name, topic);
    return topic;
  };
  return (name, listener) => {
    const topic = topics.get(name) ?? open(name);
    for (const state of topic.held.values()) listener(state);
    if (topic.last !== null) listener(topic.last);
    topic.listeners.add(listener);
    return () => {
      if (!topic.listeners.delete(listener) || topic.listeners.size > 0) return;
      topics.delete(name);
      topic.stop();
    };
  };
}

/** How a guard asks systemd about units, its own manager or a user's, without ever waiting long (G13, G14). */
import { SYSTEM_CALLS } from "../perl.ts";

/** A part of `PERL_ENDING`. */
export const PERL_QUESTIONS = String.raw`
sub monotonic_micros {
  syscall(${SYSTEM_CALLS.clock}, 1, my $time = "\0" x 16);
  my ($seconds, $nanoseconds) = unpack('l!l!', $time);
  return $seconds * 1000000 + int($nanoseconds / 1000);
}
# A manager is "--system", "--user", or for root also "--user=UID", which is another's.
sub stranger_of { return ($_[0] =~ /^--user=(\d+)$/)[0] // 0 }
sub owner_of { return stranger_of($_[0]) || $> }
sub managers_of { my %has = map { (split)[0] => 1 } @_; return sort keys %has }
sub runtime_of { return $_[0] eq '--system' ? '/run/systemd' : '/run/user/' . owner_of($_[0]) . '/systemd' }
sub run_of { return readlink(runtime_of($_[0]) . "/units/invocation:$_[1]") || '-' }
# The calendar's lead over systemd's clock, before and after each step. Only the calendar dates the files.
my @leads = time() - monotonic_micros() / 1e6;
sub has_begun_since {
  my ($since, $manager, $unit) = @_;
  my ($began_at, $now) = ((lstat(runtime_of($manager) . "/units/invocation:$unit"))[9], monotonic_micros() / 1e6);
  push(@leads, time() - $now) if !grep { abs(time() - $now - $_) < 1.1 } @leads;
  return scalar grep { $began_at - $_ >= $since / 1e6 - 2 && $began_at - $_ <= $now + 2 } @leads;
}
# A call may name hundreds of units, and most questions about them are the same. While this is set, each is asked once.
our $answers;
# In a list, "show" quotes a name that has an escape.
sub ask_systemd {
  my ($manager, @words) = @_;
  (my $text, $has_timed_out) = @{($answers // {})->{"@_"}
    //= [ask_by('systemctl', $manager, '--no-ask-password', @words), $has_timed_out]};
  return $words[0] eq 'show' ? $text =~ s{"([^"\s]+)"}{$1 =~ s/\\(.)/$1/gr}ger : $text;
}
# The words that run a program with that user's rights. None if a unit hides the user's socket, as by ProtectHome=, or
# forbids the change, as by CapabilityBoundingSet= or SystemCallFilter=. The way around is slower.
my %may_become;
sub as_user {
  my ($user) = @_;
  my $group = (lstat("/run/user/$user"))[5];
  return () if !-e "/run/user/$user/systemd" && -e "/run/systemd/users/$user";
  my @words = ('env', '-i', 'PATH=/usr/bin:/bin', "XDG_RUNTIME_DIR=/run/user/$user");
  push(@words, 'setpriv', "--reuid=$user", '--regid=' . ($group // $user), '--clear-groups');
  $may_become{$user} //= do {
    open(my $trial, '-|', 'sh', '-c', 'ulimit -c 0; exec "$@" 2>&1 </dev/null', 'sh', @words, 'echo', 'done');
    scalar grep { /^done$/m } <$trial>;
  };
  return $may_become{$user} ? @words : ();
}
sub ask_by {
  my ($program, $manager, @words) = @_;
  my ($stranger, @call) = (stranger_of($manager), $program, $manager =~ s/=.*//r, @words);
  local ($ENV{XDG_RUNTIME_DIR}, $/) = ('/run/user/' . owner_of($manager), undef);
  if (my @change = $stranger ? as_user($stranger) : ()) {
    return '' if !-e $ENV{XDG_RUNTIME_DIR};
    unshift(@call, @change);
  } elsif ($stranger) { splice(@call, 2, 0, "--machine=$stranger\@.host") }
  open(my $answer, '-|', 'sh', '-c', 'exec timeout -s KILL 10 "$@" 2>&1 </dev/null', 'sh', @call) or return '';
  $before_answer->($answer) if $before_answer;
  my $text = <$answer> // '';
  $has_timed_out = !close($answer) && ($? == 9 || $? >> 8 == 137 || $text =~ /timed out/);
  return $text;
}
sub is_answering { return scalar(ask_systemd($_[0], 'show', '-pVersion') =~ /^Version=/) }
my $PULLED_BY = 'WantedBy,RequiredBy,BoundBy,UpheldBy';
my (%last_state, %is_cut, %was_awaited, %followers, %is_traced, %called_since, %called_as);
sub states_of {
  my ($manager, @units) = @_;
  my $names = '-pId,LoadState,Type,RemainAfterExit,ActiveState,SubState,InvocationID,Job,FragmentPath'
    . ',DefaultDependencies,ControlGroup,MainPID,ControlPID,ActiveEnterTimestampMonotonic,ExecCondition,ExecStartPre'
    . ",CanStop,KillMode,OnSuccess,OnFailure,PartOf,NRestarts,StateChangeTimestampMonotonic,$PULLED_BY"
    . ',InactiveExitTimestampMonotonic,ExecMainPID';
  my $text = ask_systemd($manager, 'show', $names, '--', @units);
  # A command is printed as it is, with its empty lines.
  my @paragraphs = split(/\n\n/, $text =~ s/^(Exec\w+=\{ path=.*? ; status=\S+ \})$/$1 =~ tr{\n}{ }r/gemsr);
  my @states = grep { $_->{Id} } map { +{ /^(\w+)=(.*)/mg } } @paragraphs;
  # A task loses its type and its commands if its unit is masked, removed or rewritten. No simple server has this state.
  $_->{Type} = 'oneshot' for grep {
    $_->{ActiveState} eq 'activating' && $_->{Id} =~ /\.service$/
      && ($_->{LoadState} ne 'loaded' || $_->{SubState} eq 'start' && $_->{Type} =~ /^(simple|idle|exec)$/);
  } @states;
  # What the scout has found at work stays so while that start lasts.
  my %command_of = map { /^\Q$manager\E (\S+) ?(\d*)$/ } map { @{$_ || []} } values %tasks_of;
  for my $state (grep { $_->{ActiveState} eq 'activating' && exists $command_of{$_->{Id}} } @states) {
    my $command = $command_of{$state->{Id}};
    $state->{Type} = 'oneshot' if $command eq '' && $state->{Id} =~ /\.service$/;
    $state->{ExecCondition} ||= 'removed' if $command && $command == $state->{ControlPID};
  }
  # Root must not kill other processes on a user's word.
  my $stranger = stranger_of($manager);
  my $inside = qr{/user\@$stranger\.service/};
  for my $state ($stranger ? @states : ()) {
    $state->{ControlGroup} = '' if $state->{ControlGroup} !~ $inside;
    get("/proc/$_/cgroup") =~ $inside or $_ = 0 for @$state{qw(MainPID ControlPID)};
  }
  # systemd may forget a transient unit as soon as that has ended.
  $last_state{"$manager $_->{Id}"} = $_ for grep { $_->{LoadState} ne 'not-found' } @states;
  return @states;
}`;

/**
 * The launcher of `launcher.ts` in Perl, which can make system calls too, and starts in 2 ms instead of 50.
 * It uses no module, because many systems have only the interpreter.
 */
import { existsSync } from 'node:fs';
import {
  type LauncherTask,
  listExecWords,
  type SeccompFilter,
  type SpawnCommand,
  WATCHER_SOCKET,
} from './launch-command.ts';

const PERL = '/usr/bin/perl';

/** The numbers of prctl, seccomp, sendmsg and close. */
const CALLS = process.arch === 'arm64' ? [167, 277, 211, 57] : [157, 317, 46, 3];

/** `syscall` passes a string as a pointer. `bpf.ts`, `storage/linux.ts` and `clock/filter.ts` name the constants. */
const SCRIPT = String.raw`
my ($prctl, $seccomp, $sendmsg, $close) = (${CALLS.join()});
my ($tracer, $clock_filter, $node, $storage_filter, $program, @words) = @ARGV;
sub install {
  my ($flags, @code) = split ' ', shift;
  my $code = pack 'L*', @code;
  my $header = pack 'Q P', @code / 2, $code;
  syscall $prctl, 38, 1, 0, 0, 0;
  my $result = syscall $seccomp, 1, $flags + 0, $header;
  $result >= 0 or die "seccomp failed: $!\n";
  return $result;
}
sub is_traced {
  open my $status, '<', '/proc/self/status' or die "cannot read /proc: $!\n";
  return grep /^TracerPid:\s+[1-9]/, <$status>;
}
%ENV = map { split /=/, $ENV{$_}, 2 } map { "GONG_NODE_ENV_$_" } 0 .. $ENV{GONG_NODE_ENV_COUNT} - 1;
if ($clock_filter) {
  syscall $prctl, 0x59616d61, $tracer + 0, 0, 0, 0;
  until (is_traced()) {
    kill 0, $tracer or die "the tracer has ended\n";
    select undef, undef, undef, 0.001;
  }
  install($clock_filter);
}
if ($storage_filter) {
  my $listener = install($storage_filter);
  my $data = pack 'P Q', $node, length $node;
  my $rights = pack 'l6', 20, 0, 1, 1, $listener, 0;
  my $message = pack 'Q2 P Q P Q2', 0, 0, $data, 1, $rights, length $rights, 0;
  my $sent = syscall $sendmsg, ${WATCHER_SOCKET}, $message, 0;
  syscall $close, $_ for $listener, ${WATCHER_SOCKET};
  $sent >= 0 or exit 1;
}
exec { $program } @words;
die "cannot run $program: $!\n";`;

/** Like `wrapInLauncher`, but returns undefined if the machine has no Perl. */
export function wrapInPerlLauncher(
  { watcher, tracer }: LauncherTask,
  node: SpawnCommand,
): SpawnCommand | undefined {
  if (!existsSync(PERL)) return undefined;
  const format = (filter: SeccompFilter | undefined): string =>
    filter === undefined ? '' : [filter.flags, ...Uint32Array.from(filter.words)].join(' ');
  const clock = [String(tracer?.pid ?? ''), format(tracer?.filter)];
  const storage = [watcher?.node ?? '', format(watcher?.filter)];
  const variables = Object.entries(node.env).filter(([, value]) => value !== undefined);
  return {
    command: PERL,
    args: ['-e', SCRIPT, '--', ...clock, ...storage, ...listExecWords(node)],
    // The node's variables, such as PERL5OPT and LD_PRELOAD, must not affect the launcher.
    env: {
      GONG_NODE_ENV_COUNT: String(variables.length),
      ...Object.fromEntries(variables.map((pair, i) => [`GONG_NODE_ENV_${i}`, pair.join('=')])),
    },
    extraFds: node.extraFds,
  };
}

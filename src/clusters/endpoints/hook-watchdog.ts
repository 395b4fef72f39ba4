/**
 * The watchdog process, which runs the user's fault scripts. If Gong dies, the watchdog kills the
 * running script, calls `heal` on every script and exits, so that no fault stays on the cluster.
 */
import { assertNever } from '../../lib/assert.ts';
import type { WatchdogResponse, WatchdogOptions, WatchdogRequest } from './hook-protocol.ts';
import { startScriptSafely, isGroupAlive, killGroup, type RunningScript } from './script-call.ts';

// The parent is the same version of Gong, so its input needs no validation.
const options = JSON.parse(process.argv[2] ?? '') as WatchdogOptions;
let current: RunningScript | undefined;
let isEnding = false;
/** Process groups in which scripts left background processes. They are killed at exit. */
const backgroundGroups = new Set<number>();

/** Resolves once the message is in the IPC channel. Never resolves if Gong has exited. */
function sendToHarness(message: WatchdogResponse): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  if (process.connected) {
    process.send?.(message, undefined, undefined, (error) => {
      if (error === null) resolve();
    });
  }
  return promise;
}

async function runRequestedScript(id: number, script: string, args: readonly string[]) {
  const announce = (pid: number): Promise<void> => sendToHarness({ type: 'called', id, pid });
  const running = startScriptSafely({ ...options, script, args, announce });
  current = running;
  const end = await running.ended;
  if (current === running) current = undefined;
  trackLeftoverProcessGroup(running);
  void sendToHarness({ type: 'ended', id, end });
}

function trackLeftoverProcessGroup({ pid }: RunningScript): void {
  if (pid !== undefined && isGroupAlive(pid)) backgroundGroups.add(pid);
}

function killBackgroundGroups(): void {
  for (const pid of backgroundGroups) killGroup(pid);
}

/** Heals all scripts and exits. Called when Gong dies or this process gets a termination signal. */
async function healFaultsAndExit(): Promise<void> {
  if (isEnding) return;
  isEnding = true;
  try {
    current?.kill();
    await current?.ended;
    for (const script of options.scripts) {
      const healing = startScriptSafely({ ...options, script, args: ['heal'] });
      await healing.ended;
      trackLeftoverProcessGroup(healing);
    }
  } finally {
    killBackgroundGroups();
    process.exit(0);
  }
}

/** Exits without healing, because Gong has already healed all faults. */
function exitWithoutHealing(): void {
  isEnding = true;
  killBackgroundGroups();
  process.exit(0);
}

process.on('disconnect', () => void healFaultsAndExit());
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => void healFaultsAndExit());
}
process.on('uncaughtException', (error) => {
  process.stderr.write(`${error.stack ?? error.message}\n`);
  void healFaultsAndExit();
});
process.on('message', (received) => {
  const message = received as WatchdogRequest;
  switch (message.type) {
    case 'call':
      if (!isEnding) void runRequestedScript(message.id, message.script, message.args);
      break;
    case 'kill':
      current?.kill();
      break;
    case 'release':
      exitWithoutHealing();
      break;
    default:
      assertNever(message);
  }
});
if (process.connected) void sendToHarness({ type: 'ready' });
else void healFaultsAndExit();

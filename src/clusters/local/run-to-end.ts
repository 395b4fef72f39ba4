import path from 'node:path';
import { nodeId } from '../../contracts/names.ts';
import type { AimedCommand } from '../../contracts/servers.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import type { NodeProcessEvent } from './protocol.ts';
import { SupervisorClient } from './supervisor-client.ts';

/**
 * Implements `StartedServers.runCommand`. The command gets a supervisor of its own, which ends it if Gong
 * is killed, and which has neither the filter nor the tracer of the nodes.
 */
export async function runToEnd(
  name: string,
  { args = [], env = {}, hidden, ...command }: AimedCommand,
  logDir: string,
  signal: AbortSignal,
): Promise<void> {
  const ended = Promise.withResolvers<NodeProcessEvent & { type: 'exited' }>();
  await using supervisor = await SupervisorClient.start({
    logFile: path.join(logDir, 'supervisor.log'),
    removeOnExit: [],
    env: Object.fromEntries(Object.entries(process.env).filter(([one]) => !hidden?.test(one))),
    onNodeEvent: (event) => event.type === 'exited' && ended.resolve(event),
  });
  const [spec, logFile] = [{ ...command, args, env }, path.join(logDir, `${name}.log`)];
  await supervisor.request({ type: 'start', node: nodeId(name), spec, logFile });
  await unlessAborted(ended.promise, signal);
  signal.throwIfAborted();
  const { code, signal: killedBy, lastLines } = await ended.promise;
  if (code !== 0)
    throw new Error(
      [`${spec.command} ended with ${killedBy ?? `exit ${code}`}`, ...lastLines].join('\n'),
    );
}

import type { Client, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import { LogicalClient } from '../../harness/interpreter/logical-client.ts';
import type { ClientPorts } from '../../harness/interpreter/ports.ts';
import { defined } from '../../lib/assert.ts';
import type { ScheduledOperation } from './scenario.ts';

export interface ScriptOptions extends Omit<ClientPorts, 'connect'> {
  /**
   * @param atNs - the operation's send time, which identifies the client independently of other
   *   operations
   */
  readonly connect: (node: NodeId, atNs: number) => Client;
  readonly nodes: readonly NodeId[];
  /** See `Workload.lookAt`. */
  readonly lookAt: (key: string) => readonly Invocation[];
  /** No operation starts after this signal. Pending ones are awaited. */
  readonly ended: AbortSignal;
}

/** Runs each operation on its own client, so that removing one shifts none of the others. */
export function performScript(
  operations: readonly ScheduledOperation[],
  options: ScriptOptions,
): { readonly working: Promise<number>; readonly finalReads: () => readonly Invocation[] } {
  const working = Promise.all(
    operations.map((operation, process) => perform(operation, process, options)),
  );
  const keys = new Set(operations.flatMap(({ key }) => key ?? []));
  return {
    working: working.then(() => operations.length),
    finalReads: () => [...keys].flatMap(options.lookAt),
  };
}

async function perform(
  { atNs, node: name, f, key, value }: ScheduledOperation,
  process: number,
  { connect, nodes, ended, ...ports }: ScriptOptions,
): Promise<void> {
  await ports.clock.sleep(atNs, ended);
  if (ended.aborted) return;
  const node = defined(
    nodes.find((one) => one === name),
    `node ${name} exists`,
  );
  await using client = new LogicalClient(
    { ...ports, connect: (to) => connect(to, atNs) },
    () => node,
    process,
    1,
  );
  await client.perform({ f, ...(key === undefined ? {} : { key }), value });
}

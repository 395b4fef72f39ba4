import { makeConfiguration } from '../../core/configuration.ts';
import { makeFirstSnapshotChunk } from '../../core/testing/messages.ts';
import {
  type InstallSnapshot,
  logIndex,
  type LogPosition,
  nodeId,
  toTerm,
  type Configuration,
} from '../../core/types.ts';
import { encodeTimestampedCommand } from '../../kv/stamped-command.ts';
import { StateMachine } from '../../kv/state-machine.ts';
import { SnapshotEncoder } from '../snapshot-format.ts';

/** The configuration of all test snapshots, which belong to cluster `c`. */
export const SNAPSHOT_CONFIGURATION: Configuration = makeConfiguration(['n1', 'n2'].map(nodeId));

export function makeLogPosition(index: number, of = 3): LogPosition {
  return { index: logIndex(index), term: toTerm(of) };
}

/** Returns a state machine in which `k` was set to `value` at the given log time. */
export function stateMachineWithValue(value: string, timeMs = 0): StateMachine {
  const machine = new StateMachine();
  const command = { type: 'put', key: 'k', value } as const;
  const data = encodeTimestampedCommand({ timeMs, acknowledged: 0, command });
  machine.apply({ index: logIndex(1), data });
  return machine;
}

/** Returns the bytes of a snapshot in which `k` has the given value. */
export function snapshotOf(last: LogPosition, value = 'v', timeMs = 0): Uint8Array {
  using frozen = stateMachineWithValue(value, timeMs).freeze();
  const writer = new SnapshotEncoder();
  const configuration = SNAPSHOT_CONFIGURATION;
  const chunks = [writer.encodeHeader({ clusterId: 'c', last, configuration })];
  for (let rows = frozen.next(1000); rows !== undefined; rows = frozen.next(1000)) {
    chunks.push(writer.encodeStateRecordHeader(rows), rows);
  }
  return Uint8Array.from(Buffer.concat([...chunks, writer.encodeEnd()]));
}

/** Returns a complete snapshot in one message, by default from the leader of its last term. */
export function singleChunkSnapshot(
  last: LogPosition,
  value?: string,
  { timeMs = 0, at = last.term }: { readonly timeMs?: number; readonly at?: number } = {},
): InstallSnapshot {
  return makeFirstSnapshotChunk(at, last, { data: snapshotOf(last, value, timeMs), done: true });
}

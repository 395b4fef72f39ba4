// Measures the CPU cost of a Raft driver: npm run bench:driver [-- --seconds N] [--nodes N]
// [--rounds N]
import { parseArgs } from 'node:util';
import { formatTable } from '../../../report/text/table.ts';
import { median } from '../checker/measure.ts';
import { SimulatedDriverCluster, type RecordedDriverIo } from './drivers.ts';
import { crc32c } from '../../../lib/crc32c.ts';
import {
  decodeTimestampedCommand,
  encodeTimestampedCommand,
} from '../../../raft/kv/stamped-command.ts';
import { StateMachine } from '../../../raft/kv/state-machine.ts';
import {
  decodePeerMessage,
  encodePeerMessage,
  type PeerMessage,
} from '../../../raft/driver/peer-message.ts';
import { encodeBatch } from '../../../raft/driver/wal-segments.ts';

const BATCH_HEADER_BYTES = 26;

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '200' },
    rounds: { type: 'string', default: '5' },
    rate: { type: 'string', default: '50' },
    seed: { type: 'string', default: '1' },
  },
});
const given = {
  nodes: Number(values.nodes),
  seconds: Number(values.seconds),
  rounds: Number(values.rounds),
  operationsPerSecond: Number(values.rate),
  seed: Number(values.seed),
};

function readCpuNs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) * 1000;
}

async function measureEndToEndCpu(): Promise<{
  readonly ns: number;
  readonly drivers: SimulatedDriverCluster;
}> {
  const drivers = new SimulatedDriverCluster(given);
  await drivers.start();
  const before = readCpuNs();
  await drivers.runClientLoad(given.seconds);
  return { ns: readCpuNs() - before, drivers };
}

const rows: string[][] = [];

function addRow(name: string, value: number, unit = ''): void {
  rows.push([name, String(Math.round(value)), unit]);
}

/** Measures one processing stage of the driver over all of its inputs from a recorded run. */
function measureStage<T>(name: string, inputs: readonly T[], handle: (input: T) => unknown): void {
  const times: number[] = [];
  for (let round = 0; round < 12; round++) {
    const before = readCpuNs();
    for (const input of inputs) handle(input);
    times.push(readCpuNs() - before);
  }
  addRow(name, median(times.slice(2)) / inputs.length, 'ns');
}

function extractCommands(peerMessage: PeerMessage): readonly Uint8Array[] {
  if (peerMessage.type !== 'raft' || peerMessage.message.type !== 'append-entries') return [];
  return peerMessage.message.entries
    .filter(({ kind }) => kind === 'command')
    .map(({ data }) => data);
}

// The first round warms up the JIT compiler.
await measureEndToEndCpu();
const measured = [];
for (let round = 0; round < given.rounds; round++) measured.push(await measureEndToEndCpu());
const ns = median(measured.map((run) => run.ns));
const last = measured.at(-1)?.drivers;
if (last === undefined) throw new Error('--rounds must be at least 1');
const operations = last.responses.ok + last.responses.refused + last.responses.unknown;
addRow('operations', operations);
addRow('  successful', last.responses.ok);
addRow('driver turns', last.turns);
addRow('messages', last.messages);
addRow('syncs', last.syncs);
addRow('simulated seconds per CPU second', (given.seconds * 1e9) / ns);
addRow('an operation', ns / operations, 'ns');
addRow('a turn', ns / last.turns, 'ns');

const traffic: RecordedDriverIo = { messages: [], batches: [] };
const recorded = new SimulatedDriverCluster({ ...given, traffic });
await recorded.start();
await recorded.runClientLoad(Math.min(given.seconds, 60));
const decoded = traffic.messages.map(decodePeerMessage);
const payloads = traffic.batches.map((bytes) => bytes.subarray(BATCH_HEADER_BYTES));
const commands = decoded.flatMap(extractCommands);
const machine = new StateMachine();
let index = 0;
measureStage('decode a message', traffic.messages, decodePeerMessage);
measureStage('encode a message', decoded, encodePeerMessage);
measureStage('frame a WAL batch', payloads, (bytes) =>
  encodeBatch(1, (out) => out.writeRawBytes(bytes)),
);
measureStage('checksum of a WAL batch', payloads, (payload) => crc32c(payload));
measureStage('encode a command', commands.map(decodeTimestampedCommand), encodeTimestampedCommand);
measureStage('decode and apply a command', commands, (data) =>
  machine.apply({ index: ++index, data }),
);
process.stdout.write(`${formatTable(rows, { alignRight: (column) => column === 1 }).join('\n')}\n`);

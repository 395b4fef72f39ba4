// Measures the simulator's speed: npm run bench:sim [-- --nodes N,… --seeds N --seconds N --short
// --json]
import { parseArgs } from 'node:util';
import { SECOND } from '../../../lib/duration.ts';
import {
  measureSimulationSpeed,
  measureThreadSpeedup,
  type SimulationSpeedResult,
} from './measure.ts';

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1,3,5,7' },
    seeds: { type: 'string' },
    seconds: { type: 'string' },
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const sizes = values.nodes.split(',').map(Number);
const seedCount = Number(values.seeds ?? (values.short ? 2 : 20));
const simTimeNs = Number(values.seconds ?? (values.short ? 20 : 120)) * SECOND;
const seeds = Array.from({ length: seedCount }, (_, i) => String(i + 1));
/** With five nodes, a run is long enough that thread startup is negligible. */
const SPEEDUP_TEST_NODE_COUNT = 5;
/** The minimum of simulated seconds per CPU second for five nodes. The goal is 300. */
const SIMULATION_SPEED_MIN = 150;
const TWO_CORE_SPEEDUP_MIN = 1.6;

const print = (text: string): void => {
  if (!values.json) process.stdout.write(`${text}\n`);
};
const line = (cells: readonly (string | number)[]): void =>
  print(
    cells
      .map((cell) => (typeof cell === 'number' ? String(Math.round(cell)) : cell).padStart(15))
      .join(''),
  );

print(
  `${seedCount} seeds of ${simTimeNs / SECOND} simulated seconds, 50 operations per simulated second; ` +
    'faults, invariants, coverage and judge included; one thread',
);
line(['nodes', 'sim s / CPU s', 'events / CPU s', 'events / sim s', 'ops / sim s', 'ns / event']);
// This run warms up the JIT compiler.
await measureSimulationSpeed(5, { seeds: ['warm', 'up'], simTimeNs });
const rows: SimulationSpeedResult[] = [];
for (const nodes of sizes) {
  const row = await measureSimulationSpeed(nodes, { seeds, simTimeNs });
  rows.push(row);
  line([
    nodes,
    row.simulatedPerCpu,
    row.eventsPerCpu,
    row.eventsPerSimulated,
    row.operationsPerSimulated,
    1e9 / row.eventsPerCpu,
  ]);
}
const threads = await measureThreadSpeedup({
  nodes: SPEEDUP_TEST_NODE_COUNT,
  // Twice as many seeds keep both threads busy until near the end.
  seeds: Array.from({ length: 2 * seedCount }, (_, i) => String(i + 1)),
  simTimeNs,
  rounds: values.short ? 1 : 3,
});
print(
  `${SPEEDUP_TEST_NODE_COUNT} nodes, as seeds draw their rates: ${Math.round(threads.one)} simulated seconds per ` +
    `second of wall time on one core, ${Math.round(threads.two)} on two: ${threads.gain.toFixed(2)} times`,
);
if (!threads.isRestricted)
  print('taskset is missing: the single-thread run also used part of the second core');
if (values.json) process.stdout.write(`${JSON.stringify({ rows, threads })}\n`);
const isSlow = rows.some((row) => row.nodes === 5 && row.simulatedPerCpu < SIMULATION_SPEED_MIN);
if (!values.short && (isSlow || threads.gain < TWO_CORE_SPEEDUP_MIN)) {
  print(`MISSED a speed of ${SIMULATION_SPEED_MIN} and a speedup of ${TWO_CORE_SPEEDUP_MIN}`);
  process.exitCode = 1;
}

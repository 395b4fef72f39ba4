// Measures the event-loop time to record the statistics of one operation: npm run bench:statistics
import { PhaseTracker } from '../../analysis/statistics/phase.ts';
import { RunStatistics } from '../../analysis/statistics/run-statistics.ts';

const OPERATION_COUNT = 2_000_000;
const BENCHMARK_ROUND_COUNT = 5;
/** Time between two completions, for 20,000 operations per second. */
const COMPLETION_INTERVAL_NS = 50_000;
const OPERATION_NAMES = ['read', 'write', 'cas'] as const;
const WEIGHTED_OUTCOMES = ['ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'fail', 'info'] as const;

for (let round = 0; round < BENCHMARK_ROUND_COUNT; round++) {
  const phases = new PhaseTracker();
  const statistics = new RunStatistics({ startNs: 0, phases });
  let now = 0;
  let drawn = 12_345;
  const began = performance.now();
  for (let i = 0; i < OPERATION_COUNT; i++) {
    drawn = (Math.imul(drawn, 1_103_515_245) + 12_345) & 0x7fffffff;
    now += COMPLETION_INTERVAL_NS;
    if (i % 400_000 === 0) phases.recordFaultStart(i, 'kill:one', now);
    if (i % 400_000 === 60_000) phases.recordFaultHeal(i - 60_000, now);
    const f = OPERATION_NAMES[drawn % 3] ?? 'read';
    const outcome = WEIGHTED_OUTCOMES[(drawn >> 8) % 8] ?? 'ok';
    const intendedNs = now - 200_000 - (drawn % 5_000_000);
    statistics.record({ f, outcome, isMutation: f !== 'read', intendedNs, completedNs: now });
  }
  const recordedMs = performance.now() - began;
  const text = JSON.stringify(statistics.snapshot(now));
  const snapshotMs = performance.now() - began - recordedMs;
  process.stdout.write(
    `${((recordedMs / OPERATION_COUNT) * 1e6).toFixed(0)} ns per operation; snapshot of ` +
      `${Math.round(now / 1e9)} s: ${snapshotMs.toFixed(0)} ms, ${(text.length / 1024).toFixed(0)} KiB\n`,
  );
}

import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { startProcess } from '../../../experiments/bench/load/server-process.ts';
import type { CalibrationCase, Machine, RecordedPair } from './cases.ts';

const GONG = fileURLToPath(new URL('../../../cli/gong.mjs', import.meta.url));
const NEIGHBOUR = fileURLToPath(new URL('./neighbour.ts', import.meta.url));
const TARGET = fileURLToPath(new URL('./slowed-raft.ts', import.meta.url));

/**
 * Measures one pair with `gong compare`. The time includes the start of the command, so it is
 * longer than that of a pair within a comparison.
 *
 * @throws if a run did not pass
 */
export async function recordPair(
  { name, metric, base, other }: CalibrationCase,
  machine: Machine,
  directory: string,
): Promise<RecordedPair> {
  await using _neighbour =
    machine === 'neighbour'
      ? await startProcess(process.execPath, [NEIGHBOUR], path.join(directory, 'neighbour.log'))
      : undefined;
  const results = path.join(directory, 'results');
  const args = [
    GONG,
    ...'compare --nodes 3 --max-time 1ms --json'.split(' '),
    `--target=${TARGET}`,
    `--metric=${metric}`,
    `--results-dir=${results}`,
    ...[`base: ${base}`, `other: ${other}`].flatMap((variant) => ['--variant', variant]),
  ];
  const beganMs = performance.now();
  // One pair is never conclusive, so the command exits with 2.
  const [stdout, stderr] = await new Promise<string[]>((resolve) => {
    execFile(process.execPath, args, (_, ...output) => resolve(output));
  });
  const seconds = (performance.now() - beganMs) / 1000;
  const { runs = [] } = JSON.parse(stdout || '{}') as Partial<ComparisonDocument>;
  const valuesOf = (variant: string): RecordedPair['base'] => {
    const run = runs.find((one) => one.variant === variant);
    if (run?.exit !== 0) throw new Error(`the run of ${variant} failed: ${run?.why ?? stderr}`);
    return run.values;
  };
  const pair = { case: name, machine, seconds, base: valuesOf('base'), other: valuesOf('other') };
  await rm(results, { recursive: true });
  return pair;
}

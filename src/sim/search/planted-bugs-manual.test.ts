import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { TraceWriter } from '../trace/trace.ts';
import { replaceMarkedSection } from '../../dev/testing/markdown.ts';
import { makeDefectOptions } from './planted.ts';
import { runScenario, type ScenarioResult } from './run-scenario.ts';
import { scenarioNodeNames, type Scenario } from './scenario.ts';
import { readScenarioFile } from './scenario-file.ts';

const ROOT = join(import.meta.dirname, '../../..');
const TRACES = join(ROOT, 'docs/raft/simulator.md');
const FORGET_VOTE = readScenarioFile(join(ROOT, 'src/sim/search/testdata/forget-vote.json'));
/** The simulated time, in seconds, at which the documented trace excerpt starts. */
const EXCERPT_START_S = 0.51;

async function traced(
  scenario: Scenario,
  defect: string,
): Promise<{ readonly lines: readonly string[]; readonly run: ScenarioResult }> {
  const nodes = scenarioNodeNames(scenario).map(nodeId);
  const lines: string[] = [];
  const sink = (line: string): void => void lines.push(line);
  const traces: TraceWriter[] = [];
  const run = await runScenario(scenario, {
    ...makeDefectOptions(defect),
    observe: (sim) => {
      traces.push(new TraceWriter({ nodes, level: 'story', now: () => sim.now(), sink }));
      return traces;
    },
  });
  for (const trace of traces) trace.writeFinalLine(run.violation);
  return { lines, run };
}

test('the trace in docs/raft/simulator.md matches its scenario (vitest -u updates it)', async () => {
  const { lines, run } = await traced(FORGET_VOTE, 'forget-vote');
  // If a simulator change makes this run pass, shrink a new failing scenario.
  expect(run.violation?.invariant).toBe('vote-kept');
  const [, names = '', ...events] = lines;
  const end = events.filter((line) => Number.parseFloat(line) >= EXCERPT_START_S);
  const trace = ['```text', names, ...end, '```'].join('\n');
  const page = replaceMarkedSection(readFileSync(TRACES, 'utf8'), 'trace', trace);
  await expect(page).toMatchFileSnapshot(TRACES);
});

test('the correct node passes the scenario that exposes forget-vote', async () => {
  expect((await runScenario(FORGET_VOTE)).violation).toBeUndefined();
});

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { PAPER_RULES } from '../../raft/core/rules.ts';
import { nodeId } from '../../raft/core/types.ts';
import { SimCluster } from '../cluster.ts';
import { Simulation } from '../simulation.ts';
import { TraceWriter, type TraceLevel } from './trace.ts';
import { TEST_PROFILE } from '../testing/test-profile.ts';

/**
 * Traces an election, a write, a read, a leader crash, another write and the old leader's restart.
 */
async function story(level: TraceLevel, size: number): Promise<string[]> {
  return (await runTraced(level, size)).lines;
}

/** @param level - undefined runs without a trace */
async function runTraced(
  level: TraceLevel | undefined,
  size: number,
): Promise<{ readonly lines: string[]; readonly events: number; readonly endNs: number }> {
  const sim = new Simulation('story');
  const lines: string[] = [];
  const nodes = Array.from({ length: size }, (_, i) => nodeId(`n${i + 1}`));
  const sink = (line: string): void => void lines.push(line);
  const traces =
    level === undefined ? [] : [new TraceWriter({ nodes, level, now: () => sim.now(), sink })];
  const cluster = new SimCluster(sim, {
    size,
    profile: TEST_PROFILE,
    rules: PAPER_RULES,
    observers: traces,
  });
  const untilLed = async (): Promise<string> => {
    for (;;) {
      await sim.sleep(50 * MILLISECOND);
      const { leader } = cluster;
      if (leader !== undefined) return leader;
    }
  };
  const play = async (): Promise<void> => {
    cluster.startAllNodes();
    const leader = await untilLed();
    const others = cluster.nodes.filter((node) => node !== leader);
    const [first] = others;
    if (first === undefined) throw new Error('the cluster has a follower');
    const client = cluster.connect(first);
    await client.invoke({ f: 'write', key: 'k', value: 1 }, SECOND);
    await client.invoke({ f: 'read', key: 'k', value: null }, SECOND);
    cluster.node(leader).stop({ type: 'power-failure' });
    await untilLed();
    await client.invoke({ f: 'write', key: 'k', value: 2 }, SECOND);
    cluster.node(leader).start();
    await sim.sleep(200 * MILLISECOND);
    await client.invoke({ f: 'read', key: 'k', value: null }, SECOND);
  };
  await sim.runUntilSettled(play());
  for (const trace of traces) trace.writeFinalLine(undefined);
  return { lines, events: sim.eventCount, endNs: sim.now() };
}

test.each(['story', 'full'] as const)(
  'at trace level %s, an election, a write, a read and a crash match the golden file',
  async (level) => {
    const lines = await story(level, 3);
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(
      join(import.meta.dirname, `../testdata/crash.${level}.trace`),
    );
  },
);

test('a trace is deterministic, and tracing does not change the run', async () => {
  const [one, two] = [await runTraced('full', 5), await runTraced('full', 5)];
  expect(two.lines).toEqual(one.lines);
  const { events, endNs } = await runTraced(undefined, 5);
  expect({ events, endNs }).toEqual({ events: one.events, endNs: one.endNs });
});

test('the first trace line names the format, version, level and nodes', async () => {
  const [first] = await story('full', 5);
  expect(first).toBe('gong-trace 1 full n1 n2 n3 n4 n5');
});

test('a trace of five nodes fits 160 ASCII columns and has no trailing spaces', async () => {
  for (const level of ['story', 'full'] as const) {
    for (const line of await story(level, 5)) expect(line).toMatch(/^[\u0020-\u007E]{0,159}\S$/);
  }
});

test('a trace ends with the violated invariant and its source', () => {
  const lines: string[] = [];
  const trace = new TraceWriter({
    nodes: [nodeId('n1'), nodeId('n2')],
    level: 'story',
    now: () => 1_500_000_000,
    sink: (line) => lines.push(line),
  });
  trace.writeFinalLine({
    invariant: 'election-safety',
    section: 'Raft §5.2, Figure 3',
    sentence: 'n1 and n2 both lead term 4',
    atNs: 1_500_000_000,
    nodes: [nodeId('n1'), nodeId('n2')],
  });
  expect(lines.at(-1)).toBe(
    '  1.500000  x            x            VIOLATION of election-safety (Raft section 5.2, Figure 3): n1 and n2 both lead term 4',
  );
});

test('each trace line is written at the simulated time of its event', async () => {
  const sim = new Simulation('1');
  const times: { readonly writtenNs: number; readonly line: string }[] = [];
  const sink = (line: string): void => {
    times.push({ writtenNs: sim.now(), line });
  };
  const nodes = [nodeId('n1')];
  const trace = new TraceWriter({ nodes, level: 'full', now: () => sim.now(), sink });
  const cluster = new SimCluster(sim, {
    size: 1,
    profile: TEST_PROFILE,
    rules: PAPER_RULES,
    observers: [trace],
  });
  cluster.startAllNodes();
  await sim.runUntilSettled(sim.sleep(SECOND));
  expect(times.length).toBeGreaterThan(5);
  for (const { writtenNs, line } of times.slice(2)) {
    expect(line.slice(0, 10).trim()).toBe((writtenNs / SECOND).toFixed(6));
  }
});

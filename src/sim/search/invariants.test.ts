import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { SimFault } from '../faults/faults.ts';
import { makeDefectOptions } from './planted.ts';
import { runScenario } from './run-scenario.ts';
import type { Scenario, ScheduledFault } from './scenario.ts';
import { QUICK_RESTART_PROFILE } from '../testing/test-profile.ts';

const ms = (min: number, max: number) => ({ minNs: min * MILLISECOND, maxNs: max * MILLISECOND });

/** Creates a scenario of five nodes that runs 50 operations per second for ten seconds. */
function scenario(seed: string, faults: readonly ScheduledFault[]): Scenario {
  return {
    seed,
    nodes: 5,
    durationNs: 10 * SECOND,
    profile: QUICK_RESTART_PROFILE,
    load: {
      workload: 'register',
      concurrency: 5,
      keyOps: 50,
      values: null,
      settings: {},
      ratePerSecond: 50,
      deadlineNs: SECOND,
    },
    faults,
  };
}

test('an invariant catches acknowledging before fsync although the client history is linearizable', async () => {
  const calm = scenario('1', []);
  const defect = makeDefectOptions('acknowledge-before-fsync');
  const { violation, verdict } = await runScenario(calm, defect);
  expect(violation).toMatchObject({
    invariant: 'acknowledgement-on-disk',
    section: 'Raft §5.3, Figure 2 (persistent state)',
  });
  expect(violation?.sentence).toMatch(
    /^n\d acknowledged index \d+ to n\d, leader of term 1, .* n\d holds nothing$/,
  );
  expect(verdict, 'the violation ended the run').toBeUndefined();

  const whole = await runScenario(calm, { ...defect, checksHistoryOnly: true });
  expect(whole.violation, 'the history check alone finds nothing').toBeUndefined();
  expect(whole.verdict?.valid).toBe(true);
  expect(whole.history.filter(({ type }) => type === 'ok').length).toBeGreaterThan(300);
});

function kills(): readonly ScheduledFault[] {
  return [1, 2, 3, 4, 5, 6, 7, 8].map((second) => ({
    atNs: second * SECOND,
    durationNs: SECOND / 2,
    seed: String(second),
    what: { type: 'nemesis', kind: 'kill', shape: 'leader' },
  }));
}

/** Delays and duplicates messages on all links. */
function late(seed: string): readonly ScheduledFault[] {
  const trouble = { lossRate: 0, duplicateRate: 0.2, reorderRate: 0.2, lateNsMax: SECOND };
  const links = { of: 'all', direction: 'sent' } as const;
  const fault: SimFault = { type: 'network', links, trouble: { type: 'messages', ...trouble } };
  return [{ atNs: SECOND, durationNs: 8 * SECOND, seed, what: { type: 'sim', fault } }];
}

const DIES = { type: 'crash', how: 'kill', moment: 'after', again: 0 } as const;

/**
 * Crashes or isolates the leader every few hundred milliseconds, which produces divergent logs,
 * repeated elections and stale leaders.
 */
function churn(seed: string): readonly ScheduledFault[] {
  const random = makeRandom(seed).fork('churn');
  const faults: ScheduledFault[] = [];
  let atNs = SECOND;
  while (atNs < 9 * SECOND) {
    const direction = random.pick(['sent', 'received', 'both'] as const);
    const links = { of: 'leader', direction } as const;
    const nth = random.integer(1, 30);
    const fault: SimFault =
      random.integer(0, 2) === 0
        ? { type: 'network', links, trouble: { type: 'cut' } }
        : { ...DIES, victims: 'leader', call: 'Network.send', nth };
    const durationNs = random.integer(50 * MILLISECOND, 900 * MILLISECOND);
    faults.push({ atNs, durationNs, seed: `${seed} ${atNs}`, what: { type: 'sim', fault } });
    atNs += random.integer(80 * MILLISECOND, 500 * MILLISECOND);
  }
  return faults;
}

/** Combines leader churn with one entry per append, clock drift and fast restarts. */
function churned(seed: string): Scenario {
  const { profile, ...rest } = scenario(seed, churn(seed));
  const node = { ...profile.node, maxEntriesPerAppend: 1 };
  return { ...rest, profile: { ...profile, restartNs: ms(1, 200), driftPpmMax: 100_000, node } };
}

/** Only a few seeds trigger a bug that needs several coincidences. */
const SEEDS_MAX = 300;

// Each search starts at a seed that currently triggers the bug. If the node changes, later seeds
// are tried.
test.each([
  ['vote-twice', 'vote-kept', 1, (seed: string) => scenario(seed, kills())],
  ['forget-vote', 'vote-kept', 142, churned],
  ['commit-old-term', 'leader-completeness', 884, churned],
  ['acknowledge-before-fsync', 'acknowledgement-on-disk', 1, (seed: string) => scenario(seed, [])],
  ['stale-leader-read', 'read-confirmed', 1, churned],
  [
    'truncate-on-old-append',
    'acknowledged-on-majority-of-disks',
    1,
    (seed: string) => scenario(seed, late(seed)),
  ],
])('the planted bug %s violates %s in a scenario that the correct node passes', async (...row) => {
  const [name, invariant, first, of] = row;
  for (let seed = first; seed < first + SEEDS_MAX; seed++) {
    const drawn = of(String(seed));
    const { violation } = await runScenario(drawn, makeDefectOptions(name));
    if (violation === undefined) continue;
    expect(violation.invariant, violation.sentence).toBe(invariant);
    const sound = await runScenario(drawn);
    expect(sound.violation, `seed ${seed}`).toBeUndefined();
    return;
  }
  expect.unreachable(`${name} was not found in ${SEEDS_MAX} seeds`);
});

test('a correct cluster under leader kills makes progress with few needless elections', async () => {
  const { liveness, violation } = await runScenario(scenario('2', kills()));
  expect(violation).toBeUndefined();
  expect(liveness.requests).toBeGreaterThan(300);
  expect(liveness.failedRequests / liveness.requests).toBeLessThan(0.5);
  expect(liveness.elections).toBeGreaterThanOrEqual(8);
  expect(liveness.needlessElections).toBeLessThan(liveness.elections / 4);
  // A killed leader goes unnoticed for one election timeout and is replaced within a few.
  expect(liveness.leaderlessNsMax).toBeGreaterThan(150 * MILLISECOND);
  expect(liveness.leaderlessNsMax).toBeLessThan(3 * SECOND);
});

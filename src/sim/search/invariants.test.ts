import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { SimFault } from '../faults/faults.ts';
import { planted } from './planted.ts';
import { runScenario } from './run-scenario.ts';
import type { Scenario, ScheduledFault } from './scenario.ts';
import { QUICK_RESTARTS } from '../testing/plain-profile.ts';

const ms = (min: number, max: number) => ({ minNs: min * MILLISECOND, maxNs: max * MILLISECOND });

/** Five ordinary machines, ten seconds of 50 operations each. */
function scenario(seed: string, faults: readonly ScheduledFault[]): Scenario {
  return {
    seed,
    nodes: 5,
    durationNs: 10 * SECOND,
    profile: QUICK_RESTARTS,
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

test('an invariant breaks where the history of the clients is linearizable: nobody lost power', async () => {
  const calm = scenario('1', []);
  const defect = planted('acknowledge-before-fsync');
  const { violation, verdict } = await runScenario(calm, defect);
  expect(violation).toMatchObject({
    invariant: 'acknowledgement-on-disk',
    section: 'Raft §5.3, Figure 2 (persistent state)',
  });
  expect(violation?.sentence).toMatch(
    /^n\d acknowledged index \d+ to n\d, leader of term 1, .* but on the disk of n\d is nothing$/,
  );
  expect(verdict, 'the run ended there').toBeUndefined();

  const whole = await runScenario(calm, { ...defect, checksHistoryOnly: true });
  expect(whole.violation, 'the checker alone sees nothing').toBeUndefined();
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

/** Messages come late and twice, everywhere. */
function late(seed: string): readonly ScheduledFault[] {
  const trouble = { lossRate: 0, duplicateRate: 0.2, reorderRate: 0.2, lateNsMax: SECOND };
  const links = { of: 'all', direction: 'sent' } as const;
  const fault: SimFault = { type: 'network', links, trouble: { type: 'messages', ...trouble } };
  return [{ atNs: SECOND, durationNs: 8 * SECOND, seed, what: { type: 'sim', fault } }];
}

const DIES = { type: 'crash', how: 'kill', moment: 'after', again: 0 } as const;

/**
 * Leaders come and go: every few hundred milliseconds the leader dies in the middle of its messages,
 * or is cut off. So logs differ, votes are asked again and again, and old leaders still believe.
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

/** Leaders send one entry at a time, clocks run wrong, and who died is back at once. */
function churned(seed: string): Scenario {
  const { profile, ...rest } = scenario(seed, churn(seed));
  const node = { ...profile.node, maxEntriesPerAppend: 1 };
  return { ...rest, profile: { ...profile, restartNs: ms(1, 200), driftPpmMax: 100_000, node } };
}

/** Few of them show what needs several things at once. */
const SEEDS_MAX = 300;

// The search begins at a seed that shows it today. A change of the node may move that: others follow.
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
])('%s is caught by %s, where the node as it is breaks nothing', async (...row) => {
  const [name, invariant, first, of] = row;
  for (let seed = first; seed < first + SEEDS_MAX; seed++) {
    const drawn = of(String(seed));
    const { violation } = await runScenario(drawn, planted(name));
    if (violation === undefined) continue;
    expect(violation.invariant, violation.sentence).toBe(invariant);
    const sound = await runScenario(drawn);
    expect(sound.violation, `seed ${seed}`).toBeUndefined();
    return;
  }
  expect.unreachable(`${name} stays unseen over ${SEEDS_MAX} seeds`);
});

test('a cluster that works has a leader, progress, and few elections that nobody needed', async () => {
  const { liveness, violation } = await runScenario(scenario('2', kills()));
  expect(violation).toBeUndefined();
  expect(liveness.requests).toBeGreaterThan(300);
  expect(liveness.failedRequests / liveness.requests).toBeLessThan(0.5);
  expect(liveness.elections).toBeGreaterThanOrEqual(8);
  expect(liveness.needlessElections).toBeLessThan(liveness.elections / 4);
  // A killed leader is missed for an election timeout, and replaced within a few.
  expect(liveness.leaderlessNsMax).toBeGreaterThan(150 * MILLISECOND);
  expect(liveness.leaderlessNsMax).toBeLessThan(3 * SECOND);
});

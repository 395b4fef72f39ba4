import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { evidence, nemeses } from '../../../nemesis/index.ts';
import { register } from '../../../workloads/register.ts';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import type { AdminOperationRecord } from '../../contracts/cluster.ts';
import type { EvidenceRequirement } from '../../contracts/evidence.ts';
import type { Nemesis, NemesisShape, PlannedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import type { RunPaths } from '../../results/paths.ts';
import { createRunDir } from '../../results/run-dir.ts';
import { FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { IDLE_RUN_HOOKS } from '../testing/idle-hooks.ts';
import { type SoleWorkloadOptions, executeSoleWorkload } from '../testing/sole-workload.ts';

let results: string;
let paths: RunPaths;
beforeEach(async () => {
  results = mkdtempSync(join(tmpdir(), 'gong-gates-'));
  const startedAt = new Date('2026-11-21T08:22:07Z');
  paths = await createRunDir({ resultsDir: results, suite: 'run', seed: '7', startedAt });
});
afterEach(() => rmSync(results, { recursive: true, force: true }));

/** Overrides a response of the store. Returning undefined leaves the response unchanged. */
type ResponseOverride = (
  invocation: Invocation,
  seen: { readonly node: string; readonly nowNs: number; readonly stage: string },
) => Completion | undefined;

interface Planted {
  readonly faults?: readonly PlannedFault[];
  readonly nemesis?: Nemesis;
  readonly override?: ResponseOverride;
  readonly options?: Partial<SoleWorkloadOptions>;
}

const load = { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: undefined };

/** Returns the gates that fail in a run of a correct store with one planted problem. */
async function listFailedGates({
  faults = [],
  nemesis,
  override,
  options,
}: Planted): Promise<string[]> {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5);
  store.latencyNs = SECOND / 20;
  const target = store.createFakeTarget();
  let stage = 'up';
  const withOverride = (client: Client, node: string): Client => ({
    ...client,
    invoke: async (invocation, deadlineNs) => {
      const completion = await client.invoke(invocation, deadlineNs);
      return override?.(invocation, { node, nowNs: clock.now(), stage }) ?? completion;
    },
  });
  const { gateFailures } = await clock.drive(
    executeSoleWorkload({
      ...IDLE_RUN_HOOKS,
      seed: '7',
      target: {
        ...target,
        connect: (url, how) => withOverride(target.connect(url, how), url.replace('fake://', '')),
      },
      settings: {},
      readMode: 'linearizable',
      up: async () => store.cluster(),
      workload: register,
      load,
      nemeses: nemesis === undefined ? nemeses : new Map([[nemesis.kind, nemesis]]),
      plan: faults,
      durationNs: 12 * SECOND,
      paths,
      clock,
      signal: new AbortController().signal,
      onStage: (entered) => void (stage = entered),
      ...options,
    }),
  );
  for (const { sentence } of gateFailures) expect(sentence).toMatch(/expected .+/);
  return gateFailures.map(({ gate }) => gate);
}

const builtInNemesis = (kind: string): Nemesis => defined(nemeses.get(kind), `the nemesis ${kind}`);

function fault(name: string, change: Partial<PlannedFault> = {}): PlannedFault {
  const [kind = '', shape = ''] = name.split(':');
  return { kind, shape, atNs: 2 * SECOND, durationNs: 3 * SECOND, seed: '1', ...change };
}

/** A nemesis whose victims are chosen by the test. */
function withVictimChoice(
  kind: string,
  resolve: (shape: NemesisShape) => NemesisShape['resolve'],
): Nemesis {
  const shapes = builtInNemesis(kind).shapes.map((shape) => ({
    ...shape,
    resolve: resolve(shape),
  }));
  return { ...builtInNemesis(kind), shapes };
}

const nothing = { [Symbol.asyncDispose]: async () => undefined };
const inert = (kind: string): Nemesis => ({ ...builtInNemesis(kind), inject: async () => nothing });

/** A nemesis that runs a script, whose heal call fails. */
const byScript: Nemesis = {
  ...builtInNemesis('pause'),
  kind: 'exec',
  requires: 'hooks',
  healAll: async () => undefined,
  shapes: [
    {
      shape: './cut.sh',
      about: '',
      hitsLeader: false,
      nodesMin: 1,
      evidence: [evidenceOf('hook-output')],
      resolve: () => ({ victims: [], leader: undefined, value: { seed: '1' } }),
    },
  ],
  async inject(cluster) {
    const hooked = await defined(cluster.hooks, "the cluster's hooks").start('./cut.sh', '1');
    const dispose = async (): Promise<void> => hooked[Symbol.asyncDispose]();
    const failed = { words: ['heal'], code: 3, output: '', startedNs: 0, endedNs: 0 };
    const calls = hooked.calls.concat(failed);
    return { calls, [Symbol.asyncDispose]: dispose };
  },
};

/** A nemesis that does nothing, but reports that its change was made. */
function fakeAdminNemesis(kind: string, request: Partial<AdminOperationRecord>): Nemesis {
  const answered = { outcome: { type: 'done' }, attempts: 1, startedNs: 0, endedNs: 0 } as const;
  return {
    ...builtInNemesis(kind),
    inject: async () => ({
      ...nothing,
      requests: [{ asked: null, ...answered, ...request }],
    }),
  };
}

function evidenceOf(name: string): EvidenceRequirement {
  return defined(evidence.get(name), () => `the evidence ${name}`);
}

/** For every kind of evidence: a fault that requires it, and a nemesis that fails to produce it. */
const MISSING_EVIDENCE_CASES: Readonly<Record<string, readonly [string, Nemesis]>> = {
  election: [
    'partition:leader',
    withVictimChoice('partition', (shape) => ({ nodes, voters, leader }, random) => {
      const follower = nodes.find((node) => node !== leader);
      return leader && shape.resolve({ nodes, voters, leader: follower }, random);
    }),
  ],
  'new-process': ['kill:one', inert('kill')],
  'cut-off-side': ['partition:one', inert('partition')],
  'links-cut': ['partition:one-way', inert('partition')],
  stopped: ['pause:one', inert('pause')],
  slowed: ['slow:one', inert('slow')],
  'connections-reset': ['reset:one', inert('reset')],
  'responses-lost': ['reset:response', inert('reset')],
  'connections-broken': ['reset:mixed', inert('reset')],
  'connections-disturbed': ['noise:all', inert('noise')],
  'requests-abandoned': ['disconnect:all', inert('disconnect')],
  'directed-links-cut': ['partition:link', inert('partition')],
  'links-flapped': ['flap:one', inert('flap')],
  'hook-output': ['exec:./cut.sh', byScript],
  'members-changed': ['membership:remove', fakeAdminNemesis('membership', { asked: ['n1', 'n2'] })],
  'led-by-target': [
    'transfer:to-follower',
    fakeAdminNemesis('transfer', { asked: 'n2', led: { term: 1, termBefore: 1 } }),
  ],
  'disk-refused': ['disk:full', inert('disk')],
  'disk-slowed': ['disk:slow', inert('disk')],
  'unsynced-lost': [
    'power:one',
    { ...builtInNemesis('kill'), kind: 'power', shapes: builtInNemesis('power').shapes },
  ],
  'damage-met': ['damage:bit-flip', inert('damage')],
  'packets-lost': ['loss:one', inert('loss')],
  'bandwidth-spent': ['bandwidth:one', inert('bandwidth')],
  'clock-jumped': ['clock:one', inert('clock')],
  'cpu-throttled': ['cpu:one', inert('cpu')],
  'memory-short': ['memory:one', inert('memory')],
  'restarted-in-turn': ['rolling:stop', inert('rolling')],
  'version-changed': ['rolling:upgrade', inert('rolling')],
};

test('every kind of fault evidence has a test case in which it is missing', () => {
  // The evidence that a partition implies, and that of a wipe, a site, a role, a message or a custom fault, is tested separately.
  const tested = [
    ...Object.keys(MISSING_EVIDENCE_CASES),
    'data-deleted',
    'data-restored',
    'messages-duplicated',
    'messages-reordered',
    'site-reached',
    'custom-effect',
    'services-cut',
    'role-slowed',
  ];
  expect(new Set(tested)).toEqual(new Set(evidence.keys()));
});

describe('only the gate for the planted problem fails', () => {
  test.each(Object.entries(MISSING_EVIDENCE_CASES))(
    'when a fault does not show the evidence %s',
    async (evidenceName, [name, nemesis]) => {
      const gates = await listFailedGates({ faults: [fault(name)], nemesis });
      expect(gates).toEqual([`fault-1-${evidenceName}`]);
    },
  );

  test('when a fault finds no victim', async () => {
    const nemesis = withVictimChoice('kill', () => () => undefined);
    const faults = [fault('kill:leader', { atNs: SECOND })];
    expect(await listFailedGates({ faults, nemesis })).toEqual(['fault-1-injected']);
  });

  test.each(['n1', 'n2'])(
    'when all clients use n1 during a partition that isolates %s',
    async (victim) => {
      const nemesis = withVictimChoice('partition', (shape) => ({ nodes, voters }, random) => {
        const leader = nodeId(victim);
        const cut = shape.resolve({ nodes, voters, leader }, random);
        return cut && { ...cut, leader: undefined };
      });
      const shapes = nemesis.shapes.map((one) => ({
        ...one,
        evidence: [evidenceOf('cut-off-side')],
      }));
      const gates = await listFailedGates({
        faults: [fault('partition:leader')],
        nemesis: { ...nemesis, shapes },
        options: { load: { ...load, concurrency: 1 } },
      });
      expect(gates).toEqual(['fault-1-both-sides']);
    },
  );

  test('when one operation type never succeeds', async () => {
    const override: ResponseOverride = ({ f }) =>
      f === 'cas' ? { type: 'fail', error: 'no' } : undefined;
    expect(await listFailedGates({ override })).toEqual(['enough-cas']);
  });

  test('when no CAS is applied', async () => {
    const override: ResponseOverride = ({ f, value }) =>
      f === 'cas' ? { type: 'ok', value, applied: false } : undefined;
    expect(await listFailedGates({ override })).toEqual(['applied-cas']);
  });

  test('when the rate is so low that operations never overlap', async () => {
    const options = { load: { ...load, ratePerSecond: 10 }, durationNs: 20 * SECOND };
    expect(await listFailedGates({ options })).toEqual(['overlap']);
  });

  test("when no read returns another client's write", async () => {
    const override: ResponseOverride = ({ f }) =>
      f === 'read' ? { type: 'ok', value: null } : undefined;
    expect(await listFailedGates({ override })).toEqual(['reads-of-others']);
  });

  // A follower is paused from 2 s to 5 s of the workload. The recovery lasts until 7 s.
  test.each<[string, (seconds: number) => boolean]>([
    ['steady', (seconds) => seconds < 2 || seconds > 6.9],
    ['fault', (seconds) => seconds > 1.9 && seconds < 5.5],
    ['recovery', (seconds) => seconds > 5 && seconds < 7.5],
  ])('when every write in the phase %s fails', async (phase, isIn) => {
    const override: ResponseOverride = ({ f }, { nowNs, stage }) =>
      f === 'write' && stage === 'run' && isIn(nowNs / SECOND)
        ? { type: 'fail', error: 'no' }
        : undefined;
    const nemesis = withVictimChoice('pause', () => () => {
      return { victims: [nodeId('n3')], leader: undefined, value: null };
    });
    const gates = await listFailedGates({ faults: [fault('pause:one')], nemesis, override });
    expect(gates).toEqual([`enough-write-${phase}`]);
  });

  test('when a node serves no final read', async () => {
    const override: ResponseOverride = (_, { node, stage }) =>
      stage === 'final-reads' && node === 'n3' ? { type: 'info', error: 'timeout' } : undefined;
    expect(await listFailedGates({ override })).toEqual(['final-reads']);
  });
});

test.each([
  ['partition:one-way', 'kill:all', 'pause:leader', 'slow:one', 'reset:majority'],
  ['disk:full', 'disk:slow-all', 'power:leader', 'damage:snapshot'],
  ['loss:one', 'bandwidth:leader', 'cpu:all', 'memory:one'],
  ['clock:minority', 'clock:all', 'rolling:stop', 'rolling:kill'],
])('no gate fails when all faults work: %s, %s, %s, %s, …', async (...kinds) => {
  const faults = kinds.map((name, i) => fault(name, { atNs: (2 + 6 * i) * SECOND }));
  const durationNs = (4 + 6 * kinds.length) * SECOND;
  expect(await listFailedGates({ faults, options: { durationNs } })).toEqual([]);
});

test('no gate fails in a run without faults', async () => {
  expect(await listFailedGates({})).toEqual([]);
});

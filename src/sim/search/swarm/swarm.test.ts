import { expect, test } from 'vitest';
import { nemeses } from '../../../../nemesis/index.ts';
import { SIMULATED_WORKLOADS } from '../workloads.ts';
import { SECOND } from '../../../lib/duration.ts';
import type { NemesisOrSimFault, Scenario } from '../scenario.ts';
import { drawScenario } from './swarm.ts';
import { RARE_FAULTS } from './rare-faults.ts';
import { SIM_FAULT_FAMILIES } from './sim-faults.ts';

const drawn = (seeds: number, constraints = {}): Scenario[] =>
  Array.from({ length: seeds }, (_, seed) => drawScenario(String(seed), constraints));

/** Returns a label such as `kill:leader`, `disk:slow` or `crash`. */
function sort(what: NemesisOrSimFault): string {
  if (what.type === 'nemesis') return `${what.kind}:${what.shape}`;
  const { fault } = what;
  if (fault.type === 'disk' && fault.trouble.type === 'snapshot-flip') {
    return `disk:snapshot-flip${fault.trouble.when === 'read' ? ' when read' : ''}`;
  }
  if (fault.type === 'network' || fault.type === 'disk') {
    return `${fault.type}:${fault.trouble.type}`;
  }
  if (fault.type === 'forged-values' && fault.bytesMin !== undefined) return 'long-values';
  return fault.type === 'clock' ? `clock:${fault.change.type}` : fault.type;
}

/** Returns the family that a fault belongs to. */
const family = (what: NemesisOrSimFault): string =>
  what.type === 'nemesis' ? what.kind : sort(what);

test('a scenario depends only on its seed and respects the constraints', () => {
  expect(drawScenario('7')).toEqual(drawScenario('7'));
  expect(drawScenario('7')).not.toEqual(drawScenario('8'));
  for (const one of drawn(50, { nodes: 5, simTimeNs: 10 * SECOND })) {
    expect(one).toMatchObject({ nodes: 5, durationNs: 10 * SECOND });
  }
});

test('the swarm draws every fault and every cluster size', () => {
  const scenarios = drawn(600);
  const seen = new Set(scenarios.flatMap(({ faults }) => faults.map(({ what }) => sort(what))));
  // For other capabilities the simulator has its own faults.
  const isShared = (requires: string): boolean => requires === 'processes' || requires === 'links';
  const shapes = [...nemeses.values()].flatMap(({ kind, requires, shapes: all }) =>
    isShared(requires)
      ? all
          .filter(({ isOnlyByName, needsLinkProxies }) => !isOnlyByName && !needsLinkProxies)
          .map(({ shape }) => `${kind}:${shape}`)
      : [],
  );
  expect(shapes.filter((shape) => !seen.has(shape))).toEqual([]);
  const drawnApart = ['membership', 'snapshot-sender'];
  for (const one of drawnApart) expect(seen).toContain(one);
  expect(seen.size - shapes.length).toBe(
    SIM_FAULT_FAMILIES.length + RARE_FAULTS.length + drawnApart.length,
  );
  expect(new Set(scenarios.map(({ spares }) => spares))).toEqual(new Set([undefined, 0, 1, 2, 3]));
  expect(new Set(scenarios.map(({ nodes }) => nodes))).toEqual(new Set([1, 2, 3, 4, 5, 6, 7]));
});

test('the swarm draws every workload, and fixing the workload changes nothing else', () => {
  const scenarios = drawn(200);
  expect(new Set(scenarios.map(({ load }) => load.workload))).toEqual(
    new Set(SIMULATED_WORKLOADS.keys()),
  );
  for (const one of scenarios.slice(0, 20)) {
    const constrained = drawScenario(one.seed, { workload: 'queue' });
    const { workload: _, settings: __, ...rest } = one.load;
    expect(constrained).toMatchObject({ ...one, load: { ...rest, workload: 'queue' } });
  }
});

test('the number of fault families per seed ranges from none to all', () => {
  const counts = drawn(600, { nodes: 5, simTimeNs: 600 * SECOND }).map(
    ({ faults }) => new Set(faults.map(({ what }) => family(what))).size,
  );
  const most = Math.max(...counts);
  expect(most).toBeGreaterThanOrEqual(SIM_FAULT_FAMILIES.length);
  for (const count of [0, 1, 2, 5, most]) expect(counts, String(count)).toContain(count);
});

test.each([10, 60, 600])(
  'faults are spread over the entire %i s of a run and end within it',
  (seconds) => {
    const durationNs = seconds * SECOND;
    const began: number[] = [];
    for (const { faults, nodes } of drawn(200, { simTimeNs: durationNs })) {
      for (const { atNs, durationNs: lastsNs, what } of faults) {
        expect(atNs + lastsNs).toBeLessThanOrEqual(durationNs);
        began.push(atNs);
        if (what.type !== 'nemesis') continue;
        const shape = nemeses.get(what.kind)?.shapes.find((one) => one.shape === what.shape);
        expect(shape?.nodesMin).toBeLessThanOrEqual(nodes);
      }
    }
    for (const quarter of [0, 1, 2, 3]) {
      const count = began.filter((atNs) => Math.floor((4 * atNs) / durationNs) === quarter).length;
      expect(count / began.length).toBeGreaterThan(0.15);
    }
  },
);

test('drawn election timeouts exceed the heartbeat interval plus the broadcast time (Raft §5.6)', () => {
  for (const { profile } of drawn(300)) {
    const { latency, disk, node, driftPpmMax = 0 } = profile;
    const slowest = 1 - driftPpmMax / 1e6;
    const heartbeatNs = node.heartbeatIntervalNs / slowest + 2 * latency.maxNs + disk.sync.maxNs;
    expect(node.electionTimeout.minNs / (1 + driftPpmMax / 1e6)).toBeGreaterThan(heartbeatNs);
  }
});

test('the changesMembers and readsByLease constraints apply to every seed', () => {
  const seeds = Array.from({ length: 20 }, (_, i) => String(i));
  for (const seed of seeds) {
    const changing = drawScenario(seed, { nodes: 3, changesMembers: true });
    expect(changing.spares).toBeGreaterThanOrEqual(0);
    const { load, profile } = drawScenario(seed, { readsByLease: true });
    expect(load.leaseShare).toBe(1);
    expect(profile.driftPpmMax).toBeLessThanOrEqual(profile.node.leaseDriftPpm ?? 0);
    expect(profile.clockBoundPpm).toBe(profile.node.leaseDriftPpm);
  }
});

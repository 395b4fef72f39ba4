import fc from 'fast-check';
import { expect, test } from 'vitest';
import { nemeses } from './index.ts';
import { nodeId } from '../src/contracts/names.ts';
import { SECOND } from '../src/lib/duration.ts';
import { planFaults } from '../src/harness/faults/plan.ts';
import {
  assignNodesToSteps,
  isVersionChangeStep,
  hasFaultDuringMixedVersions,
  spreadVersionSteps,
} from './version-steps.ts';

const runs = fc.record({
  seed: fc.string(),
  nodes: fc.integer({ min: 3, max: 9 }),
  seconds: fc.integer({ min: 20, max: 300 }),
});

function buildUpgradePlan(specs: string, run: { seed: string; nodes: number; seconds: number }) {
  const request = { ...run, specs, nemeses, durationNs: run.seconds * SECOND };
  const capabilities = new Set(['restarts', 'links'] as const);
  const drawn = planFaults({ ...request, capabilities, intervalNs: 5 * SECOND });
  const names = Array.from({ length: run.nodes }, (_, i) => nodeId(`n${i + 1}`));
  const plan = assignNodesToSteps(spreadVersionSteps(drawn, request), names);
  const changes = plan.flatMap(({ shape, assigned = [] }) => assigned.map((node) => [shape, node]));
  return { drawn, plan, names, changes };
}

test('a rolling upgrade changes every node once, n1 last, and leaves other faults unchanged', () => {
  fc.assert(
    fc.property(runs, (run) => {
      const { drawn, plan, names, changes } = buildUpgradePlan('rolling:upgrade,partition', run);
      expect(changes).toEqual(names.toReversed().map((node) => ['upgrade', node]));
      const others = drawn.filter((one) => !isVersionChangeStep(one));
      expect(plan.filter((one) => !isVersionChangeStep(one))).toEqual(others);
    }),
  );
});

test('a plan with both an upgrade and a downgrade upgrades all nodes before it downgrades any', () => {
  fc.assert(
    fc.property(runs, (run) => {
      const { names, changes } = buildUpgradePlan(
        'rolling:downgrade,partition,rolling:upgrade',
        run,
      );
      expect(changes).toEqual([
        ...names.toReversed().map((node) => ['upgrade', node]),
        ...names.map((node) => ['downgrade', node]),
      ]);
    }),
  );
});

test('a one-minute upgrade run has a partition while versions are mixed', () => {
  fc.assert(
    fc.property(runs, (run) => {
      const { plan } = buildUpgradePlan('rolling:upgrade,partition', { ...run, seconds: 60 });
      expect(hasFaultDuringMixedVersions(plan)).toBe(true);
    }),
  );
});

test('no fault occurs during mixed versions if one step upgrades all nodes', () => {
  const { plan } = buildUpgradePlan('rolling:upgrade,partition', {
    seed: '1',
    nodes: 3,
    seconds: 12,
  });
  expect(hasFaultDuringMixedVersions(plan)).toBe(false);
});

test('a plan that is repeated from its manifest gives each step the same nodes', () => {
  const { plan, names } = buildUpgradePlan('rolling:upgrade', { seed: '1', nodes: 5, seconds: 30 });
  const read = plan.map(({ assigned: _assigned, ...fault }) => fault);
  expect(assignNodesToSteps(read, names)).toEqual(plan);
});

test('--nemesis rolling without a shape changes no version', () => {
  const { drawn } = buildUpgradePlan('rolling', { seed: '1', nodes: 3, seconds: 100 });
  expect(new Set(drawn.map(({ shape }) => shape))).toEqual(new Set(['stop', 'kill']));
});

import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { ChartBandStyle, NemesisShape } from '../src/contracts/nemesis.ts';

const SEED_MAX = 2 ** 31 - 1;

export const CUSTOM_FAULT_BAND: ChartBandStyle = {
  label: 'custom',
  light: '#7d4f96',
  dark: '#c9a0dc',
};

/** Evidence that `inject` has returned, and that `evidence` has confirmed its effect. */
export const customEffect: EvidenceRequirement = {
  name: 'custom-effect',
  describeMissing({ custom }) {
    if (custom?.error !== undefined)
      return `expected inject to reach the store, but it failed (${custom.error}): check its request`;
    const { members, hasEvidence } = custom ?? {};
    if (members?.after === null && hasEvidence !== false)
      return 'expected a report of the members, but there was none: call reportMembers after the change';
    if (members?.hasChanged === false && hasEvidence === undefined)
      return 'expected the members to change, but the reported ones were the same: call skip if the fault does not apply';
    if (custom?.hasEvidence !== false) return undefined;
    const found =
      custom.evidenceError === undefined ? 'did not' : `failed (${custom.evidenceError})`;
    return `expected evidence to return true, but it ${found}: check that inject has an effect, or raise --hook-timeout`;
  },
  isObservedBeforeHeal: () => true,
  describeObserved: ({ custom }) => [
    ...(custom?.actions ?? []),
    ...(custom?.error === undefined ? [] : [`inject failed (${custom.error})`]),
    ...(custom?.members?.after ? [`members ${custom.members.after.join(' ')}`] : []),
    ...(custom?.hasEvidence === true ? ['its evidence appeared'] : []),
  ],
};

/** The only shape of a fault that a target declares, whose code chooses the victims. */
export const DECLARED_FAULT_SHAPE: NemesisShape = {
  shape: 'custom',
  about: 'custom code defines the fault',
  hitsLeader: false,
  nodesMin: 1,
  evidence: [customEffect],
  resolve: (_view, random) => ({
    victims: [],
    leader: undefined,
    value: { seed: String(random.integer(1, SEED_MAX)) },
  }),
};

/** The only shape of a fault such as `--nemesis ./step-down.ts`, which also waits for a leader. */
export const CUSTOM_FAULT_SHAPE: NemesisShape = {
  ...DECLARED_FAULT_SHAPE,
  resolve: (view, random) =>
    view.hasLeader === true && view.leader === undefined
      ? undefined
      : DECLARED_FAULT_SHAPE.resolve(view, random),
};

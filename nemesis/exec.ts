import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis, NemesisShape, ResolvedFault } from '../src/contracts/nemesis.ts';
import { assert, defined } from '../src/lib/assert.ts';
import { getField } from './fault-value.ts';

const SCRIPT_SEED_MAX = 2 ** 31 - 1;

/** Evidence that the script exited with 0 for both `start` and `heal`. Its output is recorded. */
const hookOutput: EvidenceRequirement = {
  name: 'hook-output',
  describeMissing({ hook = [] }) {
    const failedSteps = ['start', 'heal'].filter(
      (step) => !hook.some(({ words, code }) => words[0] === step && code === 0),
    );
    return failedSteps.length === 0
      ? undefined
      : `expected the script to exit with 0 for ${failedSteps.join(' and for ')}, but it did ` +
          'not: see its output under hook in cluster.jsonl, and make it exit with 0 on success';
  },
  isObservedBeforeHeal: () => true,
  describeObserved: ({ hook = [] }) =>
    hook.map(({ words, code }) => `${words[0]} exited with ${code ?? 'no code'}`),
};

/**
 * Runs a custom fault script: `exec:./cut.sh` calls `./cut.sh start SEED` and later
 * `./cut.sh heal`. The shape is the script's path as written. Gong does not know which nodes the
 * script affects, so the exit code and the output are the only evidence.
 */
export const exec: Nemesis = {
  kind: 'exec',
  requires: 'hooks',
  // A script can do anything to a node or its machine.
  effects: ['may-crash-node', 'may-lose-unsynced-data', 'may-pause-node', 'may-erase-state'],
  about: 'runs a custom script, as in exec:./cut.sh, with "start SEED" and later with "heal"',
  band: { label: 'script', light: '#7d4f96', dark: '#c9a0dc' },
  shapes: [],
  buildShapeFromName: faultShapeForScript,
  async inject(cluster, fault, script) {
    const hooks = defined(cluster.hooks, 'the exec fault requires script hooks');
    return hooks.start(script, readSeed(fault));
  },
  healAll: async (cluster) => cluster.hooks?.healAll(),
  validateFault: (fault) => void readSeed(fault),
};

function faultShapeForScript(script: string): NemesisShape {
  return {
    shape: script,
    about: 'the script defines the fault',
    hitsLeader: false,
    nodesMin: 1,
    evidence: [hookOutput],
    resolve: (_view, random) => ({
      victims: [],
      leader: undefined,
      value: { seed: String(random.integer(1, SCRIPT_SEED_MAX)) },
    }),
  };
}

function readSeed({ value }: ResolvedFault): string {
  const seed = getField(value, 'seed');
  assert(typeof seed === 'string', 'an exec fault must have a seed, as in {"seed":"7"}');
  return seed;
}

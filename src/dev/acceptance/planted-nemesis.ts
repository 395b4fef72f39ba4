// Runs gong with a defective nemesis: node planted-nemesis.ts DEFECT run --nemesis …
import type { Cluster } from '../../contracts/cluster.ts';
import type { Nemesis, NemesisShape, ResolvedFault } from '../../contracts/nemesis.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { flushOutput } from '../../cli/output.ts';
import { runProgram } from '../../cli/program.ts';
import { nemeses } from '../../../nemesis/index.ts';

const [defect = '', ...argv] = process.argv.slice(2);
process.on('uncaughtException', () => process.exit(EXIT.bug));

const nothing = { [Symbol.asyncDispose]: async () => undefined };
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function pauseAllNodes(cluster: Cluster): Promise<void> {
  for (const node of cluster.nodes) await cluster.processes?.pause(node);
}

async function resumeAllNodes(cluster: Cluster): Promise<void> {
  for (const node of cluster.nodes) await cluster.processes?.resume(node);
}

/** Injects the real fault, and calls `act` after the fault has healed. */
function injectWithAfterHealHook(
  own: Nemesis,
  act: (cluster: Cluster) => Promise<void>,
): Nemesis['inject'] {
  return async (cluster, ...what) => {
    const injected = await own.inject(cluster, ...what);
    return {
      async [Symbol.asyncDispose]() {
        await injected[Symbol.asyncDispose]();
        void act(cluster);
      },
    };
  };
}

function overrideShapeResolvers(
  own: Nemesis,
  resolve: (shape: NemesisShape) => NemesisShape['resolve'],
): Nemesis {
  return { ...own, shapes: own.shapes.map((shape) => ({ ...shape, resolve: resolve(shape) })) };
}

/** Isolates a follower, but reports it as the leader. */
const mistakeFollowerForLeader =
  (shape: NemesisShape): NemesisShape['resolve'] =>
  (view, random): ResolvedFault | undefined => {
    const follower = view.nodes.find((node) => node !== view.leader);
    return view.leader === undefined
      ? undefined
      : shape.resolve({ ...view, leader: follower }, random);
  };

const NEMESIS_DEFECTS: Readonly<Record<string, (own: Nemesis) => Nemesis>> = {
  'does-nothing': (own) => ({ ...own, inject: async () => nothing }),
  'finds-nobody': (own) => overrideShapeResolvers(own, () => () => undefined),
  'hits-a-follower': (own) => overrideShapeResolvers(own, mistakeFollowerForLeader),
  'heals-nothing': (own) => ({
    ...own,
    async inject(...what) {
      await own.inject(...what);
      return nothing;
    },
    healAll: async () => undefined,
  }),
  'stops-everybody': (own) => ({
    ...own,
    async inject(cluster) {
      await pauseAllNodes(cluster);
      return { [Symbol.asyncDispose]: () => resumeAllNodes(cluster) };
    },
  }),
  'stops-everybody-afterwards': (own) => ({
    ...own,
    inject: injectWithAfterHealHook(own, async (cluster) => {
      await pauseAllNodes(cluster);
      await sleep(2_500);
      await resumeAllNodes(cluster);
    }),
  }),
  'stops-everybody-later': (own) => ({
    ...own,
    inject: injectWithAfterHealHook(own, async (cluster) => {
      await sleep(2_000);
      await pauseAllNodes(cluster);
    }),
  }),
};

const plantDefect = NEMESIS_DEFECTS[defect];
if (plantDefect === undefined) throw new Error(`unknown nemesis defect ${defect}`);
const planted = new Map([...nemeses].map(([kind, own]) => [kind, plantDefect(own)]));
const code = await runProgram(argv, { nemeses: planted });
await flushOutput();
process.exit(code);

import type { Capability } from '../contracts/cluster.ts';
import type { Nemesis, NemesisShape } from '../contracts/nemesis.ts';
import { nemeses } from '../../nemesis/index.ts';
import { formatTable } from '../report/text/table.ts';
import { CLUSTERS, type ClusterKind } from '../experiments/run/clusters.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { oneOf } from '../experiments/run/flag-values.ts';

/** The options of `gong nemeses` as the parser gives them. */
export interface NemesesFlags {
  readonly json?: boolean;
}

/**
 * `gong nemeses`: what may be broken, and where; of one kind, whom it may hit and what a run asks to see of it.
 *
 * @throws UserError (`usage`, GONG-E063) when there is no such kind
 */
export function nemesesVerb(kind: string | undefined, flags: NemesesFlags): ExitCode {
  if (kind !== undefined) oneOf('gong nemeses', kind, nemeses.keys());
  const all = [...nemeses.values()].filter((one) => kind === undefined || one.kind === kind);
  const describe = kind === undefined ? describeNemeses : describeShapes;
  const text =
    flags.json === true
      ? `${JSON.stringify(nemesesAsJson(all, CLUSTERS))}\n`
      : describe(all, CLUSTERS);
  process.stdout.write(text);
  return EXIT.pass;
}

type Clusters = ReadonlyMap<string, ClusterKind>;
type ShapeFacts = Pick<NemesisShape, 'shape' | 'about' | 'nodesMin' | 'hitsLeader'> & {
  /** Names. */
  readonly evidence: readonly string[];
};

/** What `gong nemeses --json` prints. */
export interface NemesesJson {
  readonly schema: 1;
  readonly clusters: readonly {
    readonly name: string;
    readonly about: string;
    readonly capabilities: readonly Capability[];
  }[];
  readonly nemeses: readonly {
    readonly kind: string;
    readonly about: string;
    readonly requires: Capability;
    /** Those that can do it. */
    readonly clusters: readonly string[];
    /** True when the word behind the colon is the user's own, such as the path of a script. */
    readonly takesOwnWord: boolean;
    readonly shapes: readonly ShapeFacts[];
  }[];
}

/** All that the code says of them. */
export function nemesesAsJson(all: readonly Nemesis[], clusters: Clusters): NemesesJson {
  return {
    schema: 1,
    clusters: [...clusters].map(([name, { about, capabilities }]) => ({
      name,
      about,
      capabilities: [...capabilities],
    })),
    nemeses: all.map(({ kind, about, requires, shapes, ...nemesis }) => ({
      kind,
      about,
      requires,
      clusters: capable(requires, clusters),
      takesOwnWord: nemesis.shapeNamed !== undefined,
      shapes: shapes.map(({ shape, about: what, nodesMin, hitsLeader, evidence }) => {
        return { shape, about: what, nodesMin, hitsLeader, evidence: namesOf(evidence) };
      }),
    })),
  };
}

function capable(requires: Nemesis['requires'], clusters: Clusters): readonly string[] {
  return [...clusters]
    .filter(([, { capabilities }]) => capabilities.has(requires))
    .map(([name]) => name);
}

/** For people: a line for each kind. */
export function describeNemeses(all: readonly Nemesis[], clusters: Clusters): string {
  const names = [...clusters.keys()];
  const rows = all.map(({ kind, requires, about }) => {
    const able = capable(requires, clusters);
    return [kind, ...names.map((name) => (able.includes(name) ? 'yes' : '-')), about];
  });
  const table = formatTable([
    ['NEMESIS', ...names.map((name) => name.toUpperCase()), 'WHAT IT DOES'],
    ...rows,
  ]);
  return [
    ...table,
    '',
    ...[...clusters].map(([name, { about }]) => `${name}: ${about}`),
    '',
    'gong nemeses partition shows whom it may hit, its shapes, and what a run must see of each.',
    'gong run --nemesis partition:halves,kill takes kinds, or kinds with a shape.',
    '',
  ].join('\n');
}

/** For people: a line for each shape of the kinds. */
export function describeShapes(kinds: readonly Nemesis[], clusters: Clusters): string {
  return kinds
    .flatMap(({ kind, about, requires, shapes }) => [
      `${kind}: ${about}`,
      `where: ${capable(requires, clusters).join(', ')}`,
      '',
      ...(shapes.length === 0
        ? [`gong run --nemesis ${kind}:WORD takes a word of your own.`]
        : [
            ...formatTable([
              ['SHAPE', 'NODES', 'MUST SHOW', 'WHOM IT HITS, OR HOW'],
              ...shapes.map(({ shape, nodesMin, evidence, about: what }) => [
                `${kind}:${shape}`,
                `${nodesMin}+`,
                namesOf(evidence).join(', '),
                what,
              ]),
            ]),
            '',
            `gong run --nemesis ${kind} draws among them, --nemesis ${kind}:${shapes[0]?.shape} names one.`,
          ]),
      '',
    ])
    .join('\n');
}

function namesOf(evidence: NemesisShape['evidence']): readonly string[] {
  return evidence.map(({ name }) => name);
}

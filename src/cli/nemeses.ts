import type { Capability } from '../contracts/cluster.ts';
import type { Nemesis, NemesisShape } from '../contracts/nemesis.ts';
import { nemeses } from '../../nemesis/index.ts';
import { formatTable } from '../report/text/table.ts';
import { CLUSTER_KINDS } from '../plan/cluster-kinds/index.ts';
import type { ClusterKindSummary } from '../plan/cluster-kinds/kind.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { requireOneOf } from '../plan/flags/flag-values.ts';
import type { JsonFlag } from './run-args.ts';
import { printJson } from './output.ts';

/**
 * `gong nemeses`: lists the fault kinds and the clusters that support them, or the shapes and
 * required evidence of one kind.
 *
 * @throws UserError (`usage`, GONG-E063) for an unknown kind
 */
export function runNemesesCommand(kind: string | undefined, flags: JsonFlag): ExitCode {
  if (kind !== undefined) requireOneOf('gong nemeses', kind, nemeses.keys());
  const all = [...nemeses.values()].filter((one) => kind === undefined || one.kind === kind);
  const describe = kind === undefined ? describeNemeses : formatFaultVariants;
  if (flags.json === true) printJson(nemesesAsJson(all, CLUSTER_KINDS));
  else process.stdout.write(describe(all, CLUSTER_KINDS));
  return EXIT.pass;
}

type ClusterKindsByName = ReadonlyMap<string, ClusterKindSummary>;
type NemesisShapeSummary = Pick<NemesisShape, 'shape' | 'about' | 'nodesMin' | 'hitsLeader'> & {
  /** The names of the observations that prove that the fault took effect. */
  readonly evidence: readonly string[];
};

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
    readonly clusters: readonly string[];
    /** True if the user supplies the text after the colon, such as a script path. */
    readonly takesOwnWord: boolean;
    readonly shapes: readonly NemesisShapeSummary[];
  }[];
}

export function nemesesAsJson(all: readonly Nemesis[], clusters: ClusterKindsByName): NemesesJson {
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
      clusters: supportingClusters({ kind, requires }, clusters),
      takesOwnWord: nemesis.buildShapeFromName !== undefined,
      shapes: shapes.map(({ shape, about: what, nodesMin, hitsLeader, evidence }) => {
        return { shape, about: what, nodesMin, hitsLeader, evidence: listEvidenceNames(evidence) };
      }),
    })),
  };
}

function supportingClusters(
  { kind, requires }: Pick<Nemesis, 'kind' | 'requires'>,
  clusters: ClusterKindsByName,
): readonly string[] {
  return [...clusters]
    .filter(
      ([, one]) => one.capabilities.has(requires) && one.unsupportedFaults?.has(kind) !== true,
    )
    .map(([name]) => name);
}

export function describeNemeses(all: readonly Nemesis[], clusters: ClusterKindsByName): string {
  const names = [...clusters.keys()];
  const rows = all.map(({ kind, requires, about }) => {
    const able = supportingClusters({ kind, requires }, clusters);
    return [kind, ...names.map((name) => (able.includes(name) ? 'yes' : '-')), about];
  });
  const table = formatTable([
    ['NEMESIS', ...names.map((name) => name.toUpperCase()), 'DESCRIPTION'],
    ...rows,
  ]);
  return [
    ...table,
    '',
    ...[...clusters].map(([name, { about }]) => `${name}: ${about}`),
    '',
    'To see the shapes of a fault and the evidence that each requires: gong nemeses partition',
    'To select faults by kind or by kind:shape: gong run --nemesis partition:halves,kill',
    '',
  ].join('\n');
}

export function formatFaultVariants(
  kinds: readonly Nemesis[],
  clusters: ClusterKindsByName,
): string {
  return kinds
    .flatMap(({ kind, about, requires, shapes }) => [
      `${kind}: ${about}`,
      `clusters: ${supportingClusters({ kind, requires }, clusters).join(', ')}`,
      '',
      ...(shapes.length === 0
        ? [`gong run --nemesis ${kind}:ARG takes a custom argument.`]
        : [
            ...formatTable([
              ['SHAPE', 'NODES', 'EVIDENCE', 'DESCRIPTION'],
              ...shapes.map(({ shape, nodesMin, evidence, about: what }) => [
                `${kind}:${shape}`,
                `${nodesMin}+`,
                listEvidenceNames(evidence).join(', '),
                what,
              ]),
            ]),
            '',
            `gong run --nemesis ${kind} picks shapes at random; --nemesis ` +
              `${kind}:${shapes[0]?.shape} selects one.`,
          ]),
      '',
    ])
    .join('\n');
}

function listEvidenceNames(evidence: NemesisShape['evidence']): readonly string[] {
  return evidence.map(({ name }) => name);
}

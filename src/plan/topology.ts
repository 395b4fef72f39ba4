import { nameNodes } from '../clusters/launch-request.ts';
import type { Topology } from '../contracts/topology.ts';
import { usageError } from '../lib/failure-message.ts';
import { escapeToOneLine } from '../lib/one-line.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { requireOneOf } from './flags/flag-values.ts';
import type { LoadedSystem } from './load-system.ts';

/** Returns the endpoint that `--primary` names. @throws UserError (`usage`) */
export function parsePrimaryFlag(
  { primary }: Pick<RunFlags, 'primary'>,
  { target, clusterKind, endpoints = [] }: LoadedSystem,
): string | undefined {
  if (primary === undefined) return undefined;
  if (clusterKind.startsNodes || target.topology === undefined) {
    throw usageError({
      code: 'GONG-E149',
      what: `--primary cannot be used ${clusterKind.startsNodes ? 'without --endpoints' : `with ${target.name}`}`,
      why: 'the option names the primary among running SQL or Redis servers',
      fix: 'remove --primary',
    });
  }
  return selectPrimary(primary, endpoints);
}

/** Returns the endpoint of a node. @throws UserError (`usage`, GONG-E063) for an unknown node */
export function selectPrimary(
  node: string | undefined,
  endpoints: readonly string[],
): string | undefined {
  if (node === undefined) return undefined;
  const nodes: readonly string[] = nameNodes(endpoints.length);
  return endpoints[nodes.indexOf(requireOneOf('--primary', node, nodes))];
}

/** Returns the lines `topology` of a plan. */
export function describeTopology(
  topology: Pick<Topology, 'summary'> | undefined,
): readonly string[] {
  return (topology?.summary ?? []).map(
    (line, i) => `  ${i === 0 ? 'topology' : '        '}  ${escapeToOneLine(line)}`,
  );
}

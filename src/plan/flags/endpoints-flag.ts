import type { AcceptedEndpoints, ClusterAccessArgs, Target } from '../../contracts/target.ts';
import { trimTrailingSlashes, VARIABLE_PREFIX, variableOf } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { acceptAddresses } from '../../targets/endpoints/address-only.ts';
import { readEndpointVariable, revealUrl } from '../../targets/endpoints/url.ts';

export const NODE_COUNT_MAX = 15;

const VARIABLE_ENTRY_PATTERN = new RegExp(`^${VARIABLE_PREFIX}([A-Za-z_]\\w*)$`);

export function namesRunningCluster(options: {
  endpoints?: unknown;
  kubeconfig?: unknown;
}): boolean {
  return (options.endpoints ?? options.kubeconfig) !== undefined;
}

/**
 * Returns the URLs of the running cluster that `--endpoints` or `--kubeconfig` names, and lets the
 * target load its credentials.
 *
 * @throws UserError (`usage`)
 */
export async function resolveEndpoints(
  flags: GivenOptions & { readonly cluster: string },
  target: Target,
  request: Omit<ClusterAccessArgs, 'kubeconfig'>,
): Promise<readonly string[] | undefined> {
  const { nodes, basePort, cluster } = flags;
  // With `--pods`, the file describes the cluster in which the store runs.
  const kubeconfig = flags.pods === undefined ? flags.kubeconfig : undefined;
  const conflict = (other: string, why: string, fix: string): Error =>
    refuse(`--kubeconfig cannot be used with ${other}`, why, fix);
  if (kubeconfig !== undefined && target.loadClusterAccess === undefined)
    throw conflict(
      target.name,
      'the file describes a Kubernetes cluster',
      'pass --target kubernetes',
    );
  const options = { '--nodes': nodes, '--base-port': basePort, '--cluster': cluster };
  const [other] = Object.entries(options).find(([, one]) => (one ?? 'local') !== 'local') ?? [];
  if (kubeconfig !== undefined && request.endpoints === undefined && other !== undefined)
    throw conflict(
      other,
      'Gong starts no nodes when it tests a running cluster',
      `remove ${other}`,
    );
  return (await target.loadClusterAccess?.({ ...request, kubeconfig })) ?? request.endpoints;
}

/** See `Target.acceptEndpoints`. @throws UserError (`usage`) */
export function acceptEndpoints(
  { target, isUserTarget }: { readonly target: Target; readonly isUserTarget: boolean },
  urls: readonly string[],
  settings: Readonly<Record<string, string>>,
): AcceptedEndpoints {
  if (target.acceptEndpoints !== undefined) return target.acceptEndpoints(urls, settings);
  return isUserTarget ? { urls, warnings: [] } : acceptAddresses(target.name, urls);
}

/** Returns the variable of each entry of `--endpoints`, or null for a URL. */
export function listEndpointVariables({ endpoints }: GivenOptions): readonly (string | null)[] {
  const entries = endpoints?.split(',') ?? [];
  return entries.map((entry) => VARIABLE_ENTRY_PATTERN.exec(entry.trim())?.[1] ?? null);
}

/**
 * Parses the comma-separated URLs and variables of `--endpoints`. The result holds no secret: see
 * `src/lib/endpoint.ts`. Returns undefined if the option is absent.
 */
export function readEndpoints(flags: GivenOptions): readonly string[] | undefined {
  if (flags.endpoints === undefined) return undefined;
  const entries = flags.endpoints.split(',').map((entry) => entry.trim());
  const variables = listEndpointVariables(flags);
  requireAddresses(entries.filter((_, i) => variables[i] === null));
  // Trailing slashes are removed so that a path can be appended.
  const urls = variables.map((variable, i) =>
    variable === null ? trimTrailingSlashes(entries[i] ?? '') : readEndpointVariable(variable),
  );
  const normal = urls.map(revealUrl).map((url) => trimTrailingSlashes(URL.parse(url)?.href ?? url));
  const twice = normal.findIndex((url, i) => normal.indexOf(url) !== i);
  if (twice !== -1) {
    const [first, second] = [normal.indexOf(normal[twice] ?? ''), twice].map((i) => entries[i]);
    throw refuse(
      first === second
        ? `--endpoints lists ${first} twice`
        : `--endpoints lists one URL twice: as ${first} and as ${second}`,
      'each URL must be a different node',
      'list each node once',
    );
  }
  if (urls.length > NODE_COUNT_MAX) {
    throw refuse(
      `--endpoints lists ${urls.length} nodes`,
      `a run supports at most ${NODE_COUNT_MAX} nodes`,
      'list fewer nodes',
    );
  }
  if (flags.nodes !== undefined && flags.nodes !== String(urls.length)) {
    throw refuse(
      `--nodes ${flags.nodes} conflicts with --endpoints, which lists ${urls.length}`,
      '--endpoints determines the number of nodes',
      'remove --nodes',
    );
  }
  if (flags.basePort !== undefined) {
    throw refuse(
      '--base-port cannot be used with --endpoints',
      'Gong starts no nodes when it tests a running cluster',
      'remove --base-port',
    );
  }
  return urls;
}

function requireAddresses(entries: readonly string[]): void {
  const bad = entries.find(
    (url) =>
      !/^[a-z][a-z0-9+.-]*:\/\/[^/\s]/i.test(url) ||
      !URL.canParse(url) ||
      variableOf(url) !== undefined,
  );
  // SAFETY: a comma or a slash in a password makes the URL invalid, and the message would repeat it.
  const secretPattern = bad === undefined ? /^[^/]*\/\/[^/]*@/ : /@|pass|pwd/i;
  if (entries.some((url) => secretPattern.test(url))) {
    throw refuse(
      '--endpoints contains a user name or password',
      'the credentials would be visible in the process list, and stored in the run directory',
      "put the URL into an environment variable, and pass its name without a $: export DB_URL='…', then --endpoints env:DB_URL",
    );
  }
  if (bad === undefined) return;
  throw refuse(
    `--endpoints: ${JSON.stringify(bad)} is not a URL`,
    '--endpoints takes comma-separated node URLs, each with a scheme, or env:NAME for the URL in a variable',
    'for example --endpoints http://10.0.0.1:8080,http://10.0.0.2:8080 or --endpoints env:DB_URL',
  );
}

function refuse(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E149', what, why, fix });
}

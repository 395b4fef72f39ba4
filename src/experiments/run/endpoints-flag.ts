import { usageError } from '../../lib/failure-message.ts';

/** The most nodes that a run can have. */
export const NODES_MAX = 15;

/** `URL,URL,…`; undefined when the option is absent. */
export function readEndpoints(flags: {
  readonly endpoints?: string;
  readonly nodes?: string;
  readonly basePort?: string;
}): readonly string[] | undefined {
  if (flags.endpoints === undefined) return undefined;
  const urls = flags.endpoints.split(',').map((url) => url.trim());
  const bad = urls.find((url) => !/^[a-z][a-z0-9+.-]*:\/\/[^/\s]/i.test(url) || !URL.canParse(url));
  const refuse = (what: string, why: string, fix: string): Error =>
    usageError({ code: 'GONG-E149', what, why, fix });
  if (bad !== undefined) {
    throw refuse(
      `--endpoints: ${JSON.stringify(bad)} is no URL`,
      'it takes the URLs of the nodes, parted by commas, each with its scheme',
      'for example --endpoints http://10.0.0.1:8080,http://10.0.0.2:8080',
    );
  }
  const isSecret = urls.some((url) => {
    const { username, password } = new URL(url);
    return username !== '' || password !== '';
  });
  if (isSecret) {
    throw refuse(
      '--endpoints holds a user name or a password',
      'it would stand in the run directory, which is there to be shown to others',
      'have the target file read it from the environment and send it',
    );
  }
  const normal = urls.map((url) => new URL(url).href.replace(/\/+$/, ''));
  const twice = urls.find((_, i) => normal.indexOf(normal[i] ?? '') !== i);
  if (twice !== undefined) {
    throw refuse(
      `--endpoints names ${twice} twice`,
      'each URL is a node of its own',
      'name each node once',
    );
  }
  if (urls.length > NODES_MAX) {
    throw refuse(
      `--endpoints names ${urls.length} nodes`,
      `a run has ${NODES_MAX} at most`,
      'name fewer of them',
    );
  }
  if (flags.nodes !== undefined && flags.nodes !== String(urls.length)) {
    throw refuse(
      `--nodes ${flags.nodes} does not fit --endpoints, which names ${urls.length}`,
      'the nodes are those that --endpoints names',
      'leave --nodes out',
    );
  }
  if (flags.basePort !== undefined) {
    throw refuse(
      '--base-port does not fit --endpoints',
      'Gong starts no node of a cluster that runs already',
      'leave --base-port out',
    );
  }
  // Without a slash at the end, so that a path can follow.
  return urls.map((url) => url.replace(/\/+$/, ''));
}

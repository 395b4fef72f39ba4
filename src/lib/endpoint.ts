/**
 * Inside Gong, the URL of an endpoint that `env:NAME` names is its address with the variable as a
 * fragment: `postgres://db:5432#env:NAME`. Such a URL holds no secret, so it may reach any message or
 * process, and it tells two logins at one address apart. Only a target reads the variable.
 */
export const VARIABLE_PREFIX = 'env:';

const MARKER = `#${VARIABLE_PREFIX}`;

export function withVariable(address: string, variable: string | undefined): string {
  return variable === undefined ? address : `${address}${MARKER}${variable}`;
}

/** Returns the environment variable that holds the complete URL, if there is one. */
export function variableOf(url: string): string | undefined {
  return url.split(MARKER)[1];
}

/** Returns the URL without its variable. Of a URL in a variable, that leaves the scheme, host and port. */
export function addressOf(url: string): string {
  return url.split(MARKER)[0] ?? url;
}

/** Returns the entry of `--endpoints` for a URL: `env:NAME`, or the URL itself. */
export function entryOf(url: string): string {
  const variable = variableOf(url);
  return variable === undefined ? url : `${VARIABLE_PREFIX}${variable}`;
}

/** Names an endpoint in a message, as in `postgres://db:5432 (env:NAME)`. */
export function describeEndpoint(url: string): string {
  return variableOf(url) === undefined ? url : `${addressOf(url)} (${entryOf(url)})`;
}

/** The lookbehind keeps the time linear for a text with many slashes in its middle. */
export function trimTrailingSlashes(text: string): string {
  return text.replace(/(?<!\/)\/+$/, '');
}

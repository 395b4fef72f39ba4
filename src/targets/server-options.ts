/** Reads `--set TARGET.server.NAME=VALUE`, which passes an option to the server of a built-in target. */
import { usageError } from '../lib/failure-message.ts';

export interface ServerOption {
  /** The name as the user has written it. */
  readonly name: string;
  /** The one name of all spellings that the server accepts. */
  readonly canonical: string;
  readonly value: string;
}

export type ServerOptions = readonly ServerOption[];

export interface ServerOptionRules {
  /** By default, the server accepts only one spelling. */
  normalize?(name: string): string;
  /** Matches the options that Gong must control, and those that would load further options. */
  readonly controlled: RegExp;
  /** The options that a setting of the target determines, and the names of these settings. */
  readonly replacedBy?: Readonly<Record<string, string>>;
  /** The options that each session of Gong's clients sets for itself. */
  readonly overridden?: readonly string[];
}

/** @throws UserError (`usage`, GONG-E950) */
export function readServerOptions(
  target: string,
  rules: ServerOptionRules,
  settings: Readonly<Record<string, string>>,
): ServerOptions {
  const prefix = `${target}.server.`;
  const options: ServerOption[] = [];
  for (const [setting, value] of Object.entries(settings)) {
    if (!setting.startsWith(prefix)) continue;
    const name = setting.slice(prefix.length);
    const option = { name, value, canonical: rules.normalize?.(name) ?? name };
    const problem = findProblem(target, rules, option, options);
    if (problem !== undefined)
      throw usageError({ code: 'GONG-E950', what: `cannot pass ${setting}`, ...problem });
    options.push(option);
  }
  return options;
}

function findProblem(
  target: string,
  { controlled, replacedBy = {}, overridden = [] }: ServerOptionRules,
  { name, canonical, value }: ServerOption,
  earlier: ServerOptions,
): { readonly why: string; readonly fix: string } | undefined {
  if (!/^\w[\w-]*(\.[\w-]+)*$/.test(name)) {
    const why = 'the name of an option has letters, digits, hyphens, underscores and dots';
    return { why, fix: `omit leading hyphens, as in --set ${target}.server.NAME=VALUE` };
  }
  if (/^--|\p{Cc}/u.test(value)) {
    const why = 'the server could read a part of the value as a further option';
    return { why, fix: 'pass a value without control characters and leading hyphens' };
  }
  if (Object.hasOwn(replacedBy, canonical)) {
    const setting = `${target}.${replacedBy[canonical]}`;
    return { why: `the setting ${setting} determines this option`, fix: `pass --set ${setting}=…` };
  }
  if (overridden.includes(canonical)) {
    const why = "each session of Gong's clients overrides this option, so it would have no effect";
    return { why, fix: 'remove the option' };
  }
  if (controlled.test(canonical)) {
    return {
      why: 'Gong controls the addresses, files, logs, logins and configuration files of its nodes',
      fix: 'remove the option, or configure a cluster yourself and pass --endpoints URL,…',
    };
  }
  const same = earlier.find((one) => `${one.canonical}.`.startsWith(`${canonical}.`));
  const rival = same ?? earlier.find((one) => canonical.startsWith(`${one.canonical}.`));
  return rival && { why: `${rival.name} sets the same option`, fix: 'remove one of the two' };
}

/** Returns the warning for a server that starts even if it does not understand an option. */
export function warnOfIgnoredOptions(server: string, options: ServerOptions): readonly string[] {
  const names = options.map(({ name }) => name).join(', ');
  return names === ''
    ? []
    : [`${server} ignores unknown options, so check the spelling of ${names}`];
}

export function findOption(options: ServerOptions, canonical: string): ServerOption | undefined {
  return options.find((one) => one.canonical === canonical);
}

/** Formats the options as `--NAME=VALUE`. An empty value yields a flag without one. */
export function toLongFlags(options: ServerOptions): readonly string[] {
  return options.map(({ name, value }) => (value === '' ? `--${name}` : `--${name}=${value}`));
}

export interface OptionTree {
  [name: string]: OptionTree | string;
}

/** Nests the options at the dots of their names. */
export function toOptionTree(options: readonly Pick<ServerOption, 'name' | 'value'>[]): OptionTree {
  const root: OptionTree = Object.create(null);
  for (const { name, value } of options) {
    const parts = name.split('.');
    const parent = parts.slice(0, -1).reduce((tree, part) => {
      const child = tree[part];
      return typeof child === 'object' ? child : (tree[part] = Object.create(null) as OptionTree);
    }, root);
    parent[parts.at(-1) ?? ''] = value;
  }
  return root;
}

export const NUMBER_OR_BOOLEAN_PATTERN: RegExp = /^(?:-?\d+(?:\.\d+)?|true|false)$/;

/**
 * Formats a tree in the block syntax that Consul and NATS share.
 *
 * @param unquoted - matches the values that are not strings
 */
export function formatBlocks(tree: OptionTree, unquoted: RegExp): string {
  const lines = Object.entries(tree).map(([name, value]) =>
    typeof value === 'string'
      ? `${name} = ${unquoted.test(value) ? value : JSON.stringify(value)}`
      : `${name} {\n${formatBlocks(value, unquoted)}}`,
  );
  return lines.map((line) => `${line}\n`).join('');
}

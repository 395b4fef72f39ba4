import { z } from 'zod';
import { globSync } from 'node:fs';
import path from 'node:path';
import { UserError } from '../../../lib/user-error.ts';
import { readAsUtf8 } from '../../../results/text-file.ts';
import { loadModule } from '../../../lib/modules/load-module.ts';
import { JOBS_MAX } from '../../hunt/jobs.ts';
import type { GongConfig } from './config.ts';
import { usageError } from '../../../lib/failure-message.ts';
import { type OptionName, OPTION_SPECS, listOptionsIn } from '../../../lib/options/values.ts';

const nonEmptyString = z.string().min(1);
const number = z.union([nonEmptyString, z.number()]);

/** Stored nightly logs hash the parsed options in this order. A new option needs no entry. */
const HASHED_ORDER = (
  'client start bin latency latencyDist cluster endpoints kubeconfig compose services dataDir ' +
  'egress ports nodes duration concurrency rate operationTimeout keyOps values nemesisInterval ' +
  'from to hookTimeout basePort spares readMode isolation readFrom threshold budget expect ' +
  'maxDisk'
).split(' ');

const options = z.strictObject(
  Object.fromEntries(
    listOptionsIn('suite')
      .toSorted((a, b) => HASHED_ORDER.indexOf(a) - HASHED_ORDER.indexOf(b))
      .map((name) => [name, schemaOfOption(name).optional()]),
  ),
);

function schemaOfOption(name: OptionName): z.ZodType {
  const { type, value } = OPTION_SPECS[name];
  if (value === undefined) return z.boolean();
  if (type === 'list') return z.array(nonEmptyString);
  if (type === 'files') return z.union([z.array(nonEmptyString).min(1), nonEmptyString]);
  return type === 'number' ? number : nonEmptyString;
}

const settings = z.array(z.record(z.string(), number)).min(1);

const target = z.strictObject({
  target: nonEmptyString.optional(),
  name: nonEmptyString.optional(),
  options: options.optional(),
  settings: settings.optional(),
});

const hunt = z.strictObject({
  nemesis: nonEmptyString.optional(),
  jobs: z.int().min(1).max(JOBS_MAX).optional(),
});

const suite = z.strictObject({
  targets: z
    .array(z.union([nonEmptyString, target]))
    .min(1)
    .optional(),
  workloads: z.array(nonEmptyString).min(1).optional(),
  nemeses: z.array(nonEmptyString).min(1).optional(),
  settings: settings.optional(),
  options: options.optional(),
  hunt: z.union([z.boolean(), hunt]).optional(),
  build: z
    .string()
    .regex(/^[^\n]+$/, 'expected a command on one line')
    .optional(),
  budget: nonEmptyString.optional(),
  simulated: z.union([z.literal(false), nonEmptyString]).optional(),
});

/** Unknown properties are rejected, because a typo would otherwise be ignored silently. */
const CONFIG_SCHEMA: z.ZodType<GongConfig> = z.strictObject({
  suites: z.record(nonEmptyString, suite),
});

const CONFIG_PROPERTY_NAMES: readonly string[] = [
  'suites',
  ...Object.keys(suite.shape),
  ...Object.keys(target.shape),
  ...Object.keys(hunt.shape),
  ...Object.keys(options.shape),
];
/** The configuration file names, in order of precedence. */
const CONFIG_FILES = ['ts', 'mts', 'js', 'mjs', 'json'].map(
  (extension) => `gong.config.${extension}`,
);

export interface LoadedConfig {
  readonly file: string;
  readonly config: GongConfig;
}

/**
 * Reads and validates the configuration file.
 *
 * @param named - the value of `--config`; by default the file in the working directory, if any
 * @throws UserError (`usage`) GONG-E380 if the file cannot be loaded, GONG-E381 if it is invalid
 */
export async function readConfig(
  named?: string,
  warn?: (text: string) => void,
): Promise<LoadedConfig | undefined> {
  const [file, ...ignored] = named === undefined ? findConfigs() : [named];
  if (file === undefined) return undefined;
  if (ignored.length > 0) {
    const others = ignored.join(', ');
    warn?.(`warning: using ${file} and ignoring ${others}; choose one with --config\n`);
  }
  const { exported, text } = await loadConfigFile(file);
  const { success, data, error } = CONFIG_SCHEMA.safeParse(exported);
  if (success) return { file, config: data };
  const { location, why } = describeSchemaIssue(error.issues[0], text);
  throw usageError({
    code: 'GONG-E381',
    what: `invalid configuration in ${file}${location}`,
    why,
    fix: 'correct the file; docs/reference/tables.md lists the valid properties',
  });
}

/** Lists the configuration files in the working directory by precedence, lower case first. */
export function findConfigs(): readonly string[] {
  const names = globSync('gong.config.*').toSorted();
  const spellings = CONFIG_FILES.flatMap((known) =>
    names.filter((name) => name.toLowerCase() === known),
  );
  return [...new Set([...CONFIG_FILES.filter((name) => names.includes(name)), ...spellings])];
}

async function loadConfigFile(
  file: string,
): Promise<{ readonly exported: unknown; readonly text: string }> {
  try {
    const text = readAsUtf8(file).toString();
    if (file.toLowerCase().endsWith('.json')) return { exported: JSON.parse(text), text };
    const module = await loadModule(path.resolve(file));
    const exported = module['default'] ?? module['config'];
    if (exported === undefined)
      throw new Error('the file has no default export and no export named config');
    return { exported, text };
  } catch (cause) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E380',
      what: `cannot load ${file}`,
      why: cause instanceof Error ? (cause.message.split('\n')[0] ?? '') : String(cause),
      fix: 'correct the file; docs/guides/nightly.md has a working example',
      cause,
    });
  }
}

function describeSchemaIssue(
  issue: z.core.$ZodIssue | undefined,
  text: string,
): { readonly location: string; readonly why: string } {
  if (issue === undefined)
    return { location: '', why: 'the configuration does not match the schema' };
  const unknown = issue.code === 'unrecognized_keys' ? issue.keys[0] : undefined;
  // The last member of each union is the object form, whose error is the most specific.
  const inner = issue.code === 'invalid_union' ? issue.errors.at(-1)?.[0] : undefined;
  if (inner !== undefined) {
    return describeSchemaIssue({ ...inner, path: [...issue.path, ...inner.path] }, text);
  }
  const at = unknown === undefined ? issue.path : [...issue.path, unknown];
  const line = findPropertyLine(text, at);
  const where = at.map(String).join('.');
  const location = line === undefined ? '' : `, line ${line}`;
  if (unknown === undefined) return { location, why: `${where}: ${issue.message}` };
  const meant = findNearestName(unknown, CONFIG_PROPERTY_NAMES);
  const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
  return { location, why: `unknown property ${where}${hint}` };
}

/** Suggests the known name within edit distance 2 of a typo, or 1 for a short name. */
function findNearestName(name: string, known: readonly string[]): string | undefined {
  const most = name.length > 4 ? 2 : 1;
  const [nearest] = known
    .map((word) => ({ word, distance: editDistance(name.toLowerCase(), word.toLowerCase()) }))
    .filter((one) => one.distance <= most)
    .toSorted((a, b) => a.distance - b.distance);
  return nearest?.word;
}

function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (const [i, letter] of a.split('').entries()) {
    const next = [i + 1];
    for (const [j, other] of b.split('').entries()) {
      const changed = (row[j] ?? 0) + (letter === other ? 0 : 1);
      next.push(Math.min(changed, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    row = next;
  }
  return row.at(-1) ?? 0;
}

/**
 * Finds the line of a property in the text of a configuration file.
 *
 * @param at - the property path; array indexes are skipped
 * @returns the line, from 1; undefined if the text lacks the names, for example because they are
 *   computed
 */
function findPropertyLine(text: string, at: readonly PropertyKey[]): number | undefined {
  let from = 0;
  let found: number | undefined;
  for (const name of at) {
    if (typeof name !== 'string') continue;
    const key = new RegExp(`(?<![\\w$-])['"]?${RegExp.escape(name)}['"]?\\s*:`, 'g');
    key.lastIndex = from;
    const match = key.exec(text);
    if (match === null) return undefined;
    found = match.index;
    from = match.index + match[0].length;
  }
  return found === undefined ? undefined : text.slice(0, found).split('\n').length;
}

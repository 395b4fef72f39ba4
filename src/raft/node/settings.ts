import { assertNever } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import { parseNodeSettings, SETTING_DEFINITIONS, type NodeSettings } from './config.ts';
import { readSettingsFile, type UnparsedSetting, type SettingSource } from './settings-file.ts';

/** The effective settings of a node and their sources. */
export interface SettingsWithSources {
  readonly values: NodeSettings;
  /** The settings that were given, by name. All others have their defaults. */
  readonly given: ReadonlyMap<string, UnparsedSetting>;
}

const ENV_VAR_PREFIX = 'GONG_RAFT_';

/** Maps `raft.heartbeatInterval` to `GONG_RAFT_HEARTBEAT_INTERVAL`. */
export function environmentVariableName(name: string): string {
  const word = name.replace(/^raft\./, '');
  return ENV_VAR_PREFIX + word.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
}

/**
 * Merges settings in increasing precedence: default, file, environment, `--set`. Overridden values
 * must be valid too, since they take effect when the override is removed.
 *
 * @throws UserError (`usage`) that names the source, the setting and its valid values
 */
export function gatherSettings(sources: {
  readonly file?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly flags: readonly (readonly [name: string, text: string])[];
}): SettingsWithSources {
  const given = sources.file === undefined ? [] : [...readSettingsFile(sources.file)];
  given.push(...readEnvironmentSettings(sources.environment));
  for (const [name, text] of sources.flags) given.push({ name, text, source: { type: 'flag' } });
  for (const setting of given) validateSetting(setting);
  const texts = Object.fromEntries(given.map(({ name, text }) => [name, text]));
  return { values: parseNodeSettings(texts), given: new Map(given.map((one) => [one.name, one])) };
}

function readEnvironmentSettings(
  environment: Readonly<Record<string, string | undefined>>,
): readonly UnparsedSetting[] {
  const given: UnparsedSetting[] = [];
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith(ENV_VAR_PREFIX) || text === undefined) continue;
    const name = SETTING_DEFINITIONS.find(
      (definition) => environmentVariableName(definition.name) === variable,
    )?.name;
    if (name === undefined) {
      throw new UserError({
        kind: 'usage',
        code: 'GONG-E051',
        what: `the environment variable ${variable} is not a known setting`,
        why: `the known variables are ${SETTING_DEFINITIONS.map((definition) => environmentVariableName(definition.name)).join(', ')}`,
        fix: `correct the name, or unset ${variable}`,
      });
    }
    given.push({ name, text, source: { type: 'environment', variable } });
  }
  return given;
}

function validateSetting({ name, text, source }: UnparsedSetting): void {
  const definition = SETTING_DEFINITIONS.find((row) => row.name === name);
  if (definition === undefined) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E051',
      what: `unknown setting ${name} (${describeSource(source)})`,
      why: `a node has the settings ${SETTING_DEFINITIONS.map((row) => row.name).join(', ')}`,
      fix: 'correct the name',
    });
  }
  if (definition.parse(text) !== undefined) return;
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E052',
    what: `invalid setting ${name}=${text} (${describeSource(source)})`,
    why: `expected ${definition.form}; the setting is ${definition.meaning}`,
    fix: `for example ${definition.fallback}`,
  });
}

/** Formats a source, such as `file node.json, line 3` or `environment GONG_RAFT_FSYNC`. */
export function describeSource(source: SettingSource): string {
  switch (source.type) {
    case 'file':
      return `file ${source.path}, line ${source.line}`;
    case 'environment':
      return `environment ${source.variable}`;
    case 'flag':
      return '--set';
    default:
      return assertNever(source);
  }
}

/** Returns the `settings` object of `GET /config`. */
export function buildSettingsJson(settings: SettingsWithSources): Readonly<Record<string, object>> {
  return Object.fromEntries(
    SETTING_DEFINITIONS.map(({ name, fallback, form, meaning }) => {
      const given = settings.given.get(name);
      const source = given === undefined ? 'default' : describeSource(given.source);
      return [name, { value: given?.text ?? fallback, source, default: fallback, form, meaning }];
    }),
  );
}

/** Returns one paragraph per setting for `--help`. */
export function settingsHelp(): string {
  return SETTING_DEFINITIONS.map(
    ({ name, fallback, form, meaning }) =>
      `  ${name}=${fallback}\n      ${meaning}\n      ${form}; ${environmentVariableName(name)}`,
  ).join('\n');
}

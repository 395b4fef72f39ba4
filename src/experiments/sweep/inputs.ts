import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buildSampleRequest } from '../../clusters/launch-request.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { isExecutable, resolveExecutablePath } from '../../targets/install/command.ts';
import type { BenchTemplate } from '../compare/bench-load.ts';
import { gongRevision } from '../run/revision.ts';
import { locateProgram } from '../run/tested-program.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';
import { readYcsbProperties } from '../../plan/flags/ycsb-properties.ts';
import type { RunPlan } from '../../plan/run-plan.ts';

/** The SHA-256 of each input that sweep results depend on besides the command line, by name. */
export type InputDigests = Readonly<Record<string, string>>;

export interface RunConfigAndArgs {
  readonly config: RunPlan;
  readonly options: GivenOptions;
  readonly bench?: BenchTemplate;
}

/** Scripts are searched for the names of further files, such as the modules that they import. */
const SCRIPT_FILE_PATTERN = /\.(?:[cm]?[jt]s|py|rb|pl|lua|php|(?:ba)?sh)$/i;
/** Other files count only if they are executable. A store may rewrite its logs and data at any time. */
const CODE_OR_CONFIG_FILE_PATTERN =
  /\.(?:jar|wasm|go|json|ya?ml|toml|conf|cfg|ini|xml|properties|edn)$/i;
const HASHED_FILES_MAX = 2000;
/** These tools locate the program's files themselves, so Gong cannot hash those files. */
const PACKAGE_RUNNER_PATTERN =
  /(?:^|[\s/;&|])(?:npm|npx|pnpm|yarn|bun run|deno task|go run|cargo|make|mvnw?|gradlew?|sbt|lein|mix|dotnet|docker|podman|uv|poetry|bundle|python[\d.]* -m)(?:\s|$)/m;
/** An interpreter is not the store itself, so its arguments must name the store's files. */
const INTERPRETER_PATTERN =
  /^(?:node|bun|deno|tsx|python[\d.]*|ruby|perl|php|lua|java|env|(?:ba|da|z)?sh)$/;
const SHELL_SCRIPT_PATTERN = /\.(?:ba)?sh$/i;
/** This stored input name means that a change of the program may go unnoticed. */
const UNKNOWN_PROGRAM_INPUT_NAME = 'a program that Gong cannot locate';

/** Returns whether the inputs cover the store's program, unlike with `npm start`. */
export function inputsIncludeProgram(inputs: InputDigests): boolean {
  return !(UNKNOWN_PROGRAM_INPUT_NAME in inputs);
}

/**
 * Digests the settings, the files that the command lines name (target file, schedule, fault scripts),
 * the program that is started, and the files that any of these scripts name in turn.
 *
 * @param isShallow - omits the files of `listModuleFiles`, as release 0.6.0 did
 * @throws UserError (`infrastructure`) if the program is not installed
 */
export async function digestInputs(
  runs: readonly RunConfigAndArgs[],
  isShallow = false,
): Promise<InputDigests> {
  const named = runs.map(findCommandLineFiles);
  const files = new Set(named.flatMap((each) => each.files));
  const inputs: Record<string, string> = {
    settings: sha256Hex(JSON.stringify(runs.map(({ config }) => config.system.settings))),
  };
  const own = runs[0]?.bench?.config.own;
  if (own !== undefined) inputs['the load'] = sha256Hex(own.digest);
  if (named.some(({ hasProgram }) => !hasProgram))
    inputs[UNKNOWN_PROGRAM_INPUT_NAME] = sha256Hex(UNKNOWN_PROGRAM_INPUT_NAME);
  // Gong builds its images, and the node in them, from its own sources.
  if (
    runs
      .map(({ config }) => config.system.clusterKind)
      .some((kind) => kind.startsNodes && !kind.runsLocalPrograms)
  ) {
    inputs['the revision of Gong'] = sha256Hex(String(await gongRevision()));
  }
  for (const file of files) {
    // The Node.js executable is large, so its version is hashed instead.
    const content = file === process.execPath ? Buffer.from(process.version) : readFileSync(file);
    inputs[path.relative('.', file)] = sha256Hex(content);
    const isScript = SCRIPT_FILE_PATTERN.test(file) || content.toString('latin1', 0, 2) === '#!';
    if (!isScript) continue;
    const launches =
      SHELL_SCRIPT_PATTERN.test(file) &&
      PACKAGE_RUNNER_PATTERN.test(content.toString().replaceAll(/^\s*#.*/gm, ''));
    if (launches || files.size > HASHED_FILES_MAX)
      inputs[UNKNOWN_PROGRAM_INPUT_NAME] = sha256Hex(UNKNOWN_PROGRAM_INPUT_NAME);
    if (files.size > HASHED_FILES_MAX) continue;
    for (const each of findFilesNamedInScript(file, content.toString(), isShallow)) files.add(each);
  }
  return inputs;
}

/** Returns the names of the inputs that differ. A file that only moved does not count. */
export function changedInputs(before: InputDigests, now: InputDigests): readonly string[] {
  const missingFrom = (inputs: InputDigests, others: InputDigests): readonly string[] => {
    const moved = new Set(
      Object.entries(others).flatMap(([name, hash]) => (name in inputs ? [] : [hash])),
    );
    return Object.entries(inputs)
      .filter(([name, hash]) => (name in others ? others[name] !== hash : !moved.has(hash)))
      .map(([name]) => name);
  };
  return [...new Set([...missingFrom(now, before), ...missingFrom(before, now)])];
}

function findCommandLineFiles({ config, options }: RunConfigAndArgs): {
  readonly files: readonly string[];
  readonly hasProgram: boolean;
} {
  const words = optionsToArgs(options);
  const {
    startsNodes,
    runsLocalPrograms: isLocal,
    isUserConfigured = false,
  } = config.system.clusterKind;
  const isUserImage = isUserConfigured || (!isLocal && config.system.isUserTarget);
  const installed = locateProgram(config).path;
  // Launching other built-in targets prepares data directories, and `installed` is their program.
  const samplesLaunch =
    isLocal && (config.system.isUserTarget || config.system.target.name === 'raft');
  const launch = samplesLaunch ? buildSampleLaunchCommand(config) : undefined;
  const { command = '', args = [], cwd = '.' } = launch ?? {};
  const candidates = (texts: readonly string[], from: string): readonly string[] =>
    texts
      .flatMap((text) => [text, ...extractPathTokens(text)])
      .map((name) => path.resolve(from, name));
  const ofLaunch = candidates(args, cwd).filter(isHashableInputFile);
  const isInterpreted = INTERPRETER_PATTERN.test(path.basename(command));
  const isIndirect =
    PACKAGE_RUNNER_PATTERN.test([command, ...args].join(' ')) ||
    (isInterpreted &&
      ofLaunch.every((file) => CODE_OR_CONFIG_FILE_PATTERN.test(file) && !file.endsWith('.jar')));
  const programs = [launch && resolveExecutablePath(launch), installed].flatMap(
    (file) => file ?? [],
  );
  return {
    files: [
      ...(readYcsbProperties(options.workload) ? [path.resolve(options.workload ?? '')] : []),
      ...candidates(words, '.').filter(isHashableInputFile),
      ...ofLaunch,
      ...programs,
    ],
    hasProgram:
      startsNodes && !isUserImage && (!samplesLaunch || (launch !== undefined && !isIndirect)),
  };
}

/** Returns the launch command of a sample node, or undefined if the target throws. */
function buildSampleLaunchCommand({
  system: { target, settings },
}: RunPlan): LaunchSpec | undefined {
  const dataDir = mkdtempSync(path.join(tmpdir(), 'gong-'));
  try {
    return target.launch?.(
      buildSampleRequest({ dataDir, settings, clientPort: 1 }, 1, target.servers),
    );
  } catch {
    return undefined;
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

function findFilesNamedInScript(
  script: string,
  text: string,
  isShallow: boolean,
): readonly string[] {
  const [folder, extension] = [path.dirname(script), path.extname(script)];
  const entries = new Set(['.', '..', ...readdirSync(folder)]);
  return [...new Set(extractPathTokens(text))]
    .flatMap((token) => [
      token,
      `${token}${extension}`,
      ...(isShallow ? [] : listModuleFiles(token, extension)),
    ])
    .filter((name) => entries.has(name.split('/').find((part) => part !== '') ?? ''))
    .map((name) => path.join(folder, name))
    .filter(isHashableInputFile);
}

/** Returns the further files to which an import such as `require('./engine')` may resolve. */
function listModuleFiles(token: string, extension: string): readonly string[] {
  if (!/^(?:\.\.?\/)+\w/.test(token) || !/^\.[cm]?[jt]s$/.test(extension)) return [];
  return [`${token}.js`, `${token}/index.js`, `${token}/index${extension}`];
}

function extractPathTokens(text: string): readonly string[] {
  return text.match(/[\p{L}\p{N}_.@/-]{1,250}/gu) ?? [];
}

function isHashableInputFile(file: string): boolean {
  try {
    const entry = statSync(file, { throwIfNoEntry: false });
    return (
      entry?.isFile() === true &&
      (SCRIPT_FILE_PATTERN.test(file) ||
        CODE_OR_CONFIG_FILE_PATTERN.test(file) ||
        isExecutable(file))
    );
  } catch {
    // The token is not a valid path.
    return false;
  }
}

function sha256Hex(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex');
}

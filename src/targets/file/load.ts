import { statSync } from 'node:fs';
import path from 'node:path';
import type { ServerDefinition } from '../../contracts/servers.ts';
import type { LaunchSpec, Target } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { type LoadedModule, loadModule } from '../../lib/modules/load-module.ts';
import { isRecord } from '../responses.ts';
import { addBuiltInClient } from './built-in-client.ts';
import { declaresClient, usesBuiltInClient, validateTargetDefinition } from './definition.ts';
import { formatError } from './error-text.ts';
import { GuardedLauncher } from './guarded-launch.ts';
import { wrapWithContractChecks } from './guarded-target.ts';
import { UserCodeTimeoutError, UserCodeBoundary } from './user-code.ts';

const IMPORT_TIMEOUT_MS = 10_000;

/** The name of the export of each kind of user's file, and the guide that describes it. */
const GUIDES = {
  target: 'docs/guides/own-store.md',
  workload: 'docs/guides/custom-workloads.md',
  nemesis: 'docs/guides/custom-workloads.md',
} as const;
type ExportName = keyof typeof GUIDES;

/** Returns whether a `--target` value is a file path instead of a built-in target's name. */
export function isTargetFileSpecifier(specifier: string): boolean {
  return isModulePath(specifier);
}

export interface LoadedTarget {
  readonly target: Target;
  /** The error boundary around the file's code. */
  readonly code: UserCodeBoundary;
  /** The file's member `uses`. */
  readonly uses: Readonly<Record<string, ServerDefinition>>;
  /** For a file with a driver: the driver, and the members that the file itself declares. */
  readonly driver?: { readonly spec: LaunchSpec; readonly declared: Partial<Target> };
}

/** A driver's handshake supplies these members, unless the file has them. */
const DESCRIBED_MEMBERS = new Set(
  'functions readModes promises probe hasLeader needsLeader protocol survives answersAlone valueBytesMax'.split(
    ' ',
  ),
);

/**
 * Loads the `target` or default export of a file such as `--target ./my-target.ts`.
 *
 * @param moduleScope - see `runInModuleScope`
 * @throws UserError (`usage`): GONG-E141 load failure, GONG-E142 no target exported, GONG-E143
 *   invalid member, GONG-E146 uncaught error
 */
export async function loadTargetFile(
  specifier: string,
  moduleScope?: string,
): Promise<LoadedTarget> {
  const { exported, code } = await loadUserExport(specifier, 'target', moduleScope);
  return adaptTargetDefinition(exported, code);
}

/** Turns the export of a target file into a target. @throws UserError (`usage`, GONG-E143) */
export function adaptTargetDefinition(exported: unknown, code: UserCodeBoundary): LoadedTarget {
  const { file: specifier } = code;
  const definition = validateTargetDefinition(specifier, exported);
  const name = path.basename(specifier).replace(/\.[a-z]+$/i, '');
  const target = wrapWithContractChecks(definition, { code, name });
  const { uses = {} } = definition;
  if (!declaresClient(definition)) return { target, code, uses };
  if (usesBuiltInClient(definition))
    return { target: addBuiltInClient(specifier, definition, target), code, uses };
  const spec = new GuardedLauncher(definition, code).readDriverSpec(definition.client);
  const members = Object.entries(target).filter(
    ([member]) => !DESCRIBED_MEMBERS.has(member) || Reflect.get(definition, member) !== undefined,
  );
  return { target, code, uses, driver: { spec, declared: Object.fromEntries(members) } };
}

/**
 * Loads the named or the default export of a user's file.
 *
 * @throws UserError (`usage`): GONG-E141 load failure, GONG-E142 no such export, GONG-E146 uncaught
 *   error
 */
export async function loadUserExport(
  specifier: string,
  name: ExportName,
  moduleScope?: string,
): Promise<{ readonly exported: unknown; readonly code: UserCodeBoundary }> {
  const file = path.resolve(specifier);
  const found = statSync(file, { throwIfNoEntry: false });
  if (found?.isFile() !== true) {
    const why =
      found === undefined
        ? 'the file does not exist (relative to the working directory)'
        : 'the path is not a file';
    throw loadError(`${name} ${specifier}`, why, `pass a file that exports a ${name}`);
  }
  const code = new UserCodeBoundary(specifier, moduleScope);
  let loaded: LoadedModule;
  try {
    loaded = await code.runWithTimeout(IMPORT_TIMEOUT_MS, async () => loadModule(file));
  } catch (error) {
    const why =
      error instanceof UserCodeTimeoutError
        ? `loading did not finish within ${IMPORT_TIMEOUT_MS / 1000} s; a top-level await in the module may be stuck`
        : formatErrorWithLine(error, file);
    throw loadError(`${name} ${specifier}`, why, 'correct the file or its imports', error);
  }
  code.rethrowUncaughtError();
  const exported = name in loaded ? loaded[name] : defaultExport(loaded);
  if (exported === undefined) throw noExportError(specifier, name, Object.keys(loaded));
  return { exported, code };
}

function loadError(subject: string, why: string, fix: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E141',
    what: `cannot load the ${subject}`,
    why,
    fix,
    cause,
  });
}

/** Formats an error with its line number in the file, if the stack trace has one. */
function formatErrorWithLine(error: unknown, file: string): string {
  const text = formatError(error);
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  const line = new RegExp(`${RegExp.escape(file)}:(\\d+)`).exec(stack)?.[1];
  return line === undefined ? text : `${text} (line ${line})`;
}

/** Node may load a file without exports as CommonJS, whose default export is an empty object. */
function defaultExport(loaded: Readonly<Record<string, unknown>>): unknown {
  const { default: exported } = loaded;
  const isNothing = 'module.exports' in loaded && isRecord(exported);
  return isNothing && Object.keys(exported).length === 0 ? undefined : exported;
}

function noExportError(specifier: string, wanted: ExportName, names: readonly string[]): UserError {
  // Node adds these two exports to a CommonJS module.
  const exportNames = names.includes('module.exports')
    ? names.filter((name) => name !== 'module.exports' && name !== 'default')
    : names;
  return new UserError({
    kind: 'usage',
    code: 'GONG-E142',
    what: `${specifier} exports no ${wanted}`,
    why:
      exportNames.length === 0
        ? 'the file has no exports'
        : `the file exports ${exportNames.join(', ')}`,
    fix: `add the export: export const ${wanted} = { … }; see ${GUIDES[wanted]}`,
  });
}

/** A target file as a server in `uses`. */
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ServerDefinition } from '../../contracts/servers.ts';
import type { Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import type { UnparsedSettingValues } from '../../targets/define-settings.ts';
import { invalidPropertyError } from '../../targets/file/definition.ts';
import { requireExistingPath } from '../../targets/file/launch-paths.ts';
import { type LoadedTarget, loadTargetFile } from '../../targets/file/load.ts';
import type { UserCodeBoundary } from '../../targets/file/user-code.ts';

export interface FileServer {
  /** Like a built-in target, it has its name before each setting. That name is the role. */
  readonly target: Target;
  readonly code: UserCodeBoundary;
}

/**
 * @param file - the target file of the service
 * @throws UserError (`usage`): GONG-E035 for a missing file, GONG-E143 if it cannot be a server
 */
export async function loadFileServer(
  file: string,
  role: string,
  definition: ServerDefinition,
  moduleScope: string | undefined,
): Promise<FileServer> {
  const member = `uses.${role}.target`;
  const folders = { workingDir: process.cwd(), folder: path.dirname(path.resolve(file)) };
  const loaded = await loadTargetFile(
    requireExistingPath(member, definition.target, folders),
    moduleScope,
  );
  const problem = findProblem(loaded);
  if (problem === undefined)
    return { target: adaptToServer(role, loaded.target), code: loaded.code };
  throw invalidPropertyError(file, member, `names ${definition.target}, which ${problem}`);
}

function findProblem({ target, uses, driver }: LoadedTarget): string | undefined {
  if (target.launch === undefined) return 'has no launch function';
  if (Object.keys(uses).length > 0) return 'uses servers of its own';
  return driver !== undefined && driver.declared.probe === undefined
    ? 'needs a probe, because Gong starts no driver for a server'
    : undefined;
}

function adaptToServer(role: string, target: Target): Target {
  const toOwn = (settings: UnparsedSettingValues): UnparsedSettingValues =>
    Object.fromEntries(
      Object.entries(settings).map(([name, value]) => [name.slice(role.length + 1), value]),
    );
  let resolved: UnparsedSettingValues | undefined;
  return {
    ...target,
    name: role,
    asServer: target.asServer ?? { formatUrl: (address) => `http://${address}` },
    resolveSettings(given) {
      // The file need not accept the settings that it has returned.
      if (isDeepStrictEqual(given, resolved)) return given;
      const own = Object.entries(target.resolveSettings(toOwn(given)));
      return (resolved = Object.fromEntries(
        own.map(([name, value]) => [`${role}.${name}`, value]),
      ));
    },
    promises: (context) => target.promises({ ...context, settings: toOwn(context.settings) }),
    survivesWith: (settings, nodes) => target.survivesWith?.(toOwn(settings), nodes) ?? [],
    launch(request) {
      const settings = toOwn(request.settings);
      target.attachAsServer?.(settings);
      return defined(target.launch?.({ ...request, settings }), 'no launch function');
    },
  };
}

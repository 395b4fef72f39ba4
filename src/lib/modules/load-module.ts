import { existsSync, readFileSync } from 'node:fs';
import { findPackageJSON, registerHooks } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { hasUpperCaseExtension, registerUpperCaseFile } from './upper-case-extension.ts';

export type LoadedModule = Readonly<Record<string, unknown>>;

/**
 * Loads a file of JavaScript or TypeScript that a user wrote: a target, a model. Node's own loader reads most
 * of them at once. What it leaves to compilers goes through tsx: enums, decorators, imports without an ending,
 * `paths` of a tsconfig.json, types that are imported as if they were values, and ES modules in a package
 * that calls itself CommonJS, as `npm init -y` writes it.
 *
 * @param provided - modules of Gong by the name under which the file may import them, wherever it lies
 * @throws whatever the file throws, or the reason why neither can load it
 */
export async function loadModule(
  file: string,
  provided: ReadonlyMap<string, string>,
): Promise<LoadedModule> {
  provide(provided);
  if (hasUpperCaseExtension(file)) await registerUpperCaseFile(file);
  const url = pathToFileURL(file).href;
  if (isTypeScript(file) && callsItselfCommonJs(url)) return loadCompiled(file);
  try {
    return (await import(url)) as LoadedModule;
  } catch (error) {
    if (needsCompiler(error)) return loadCompiled(file);
    throw error;
  }
}

const known = new Map<string, string>();

/** For good: a file may import more while it is used. */
function provide(modules: ReadonlyMap<string, string>): void {
  if (known.size === 0) {
    registerHooks({
      resolve(specifier, context, next) {
        const url = known.get(specifier);
        return url === undefined ? next(specifier, context) : { url, shortCircuit: true };
      },
    });
  }
  for (const [name, url] of modules) known.set(name, url);
}

async function loadCompiled(file: string): Promise<LoadedModule> {
  const { tsImport } = await import('tsx/esm/api');
  const url = pathToFileURL(file).href;
  const tsconfig = nearest(path.dirname(file), 'tsconfig.json') ?? false;
  const loaded = (await tsImport(url, { parentURL: url, tsconfig })) as LoadedModule;
  // What was an ES module and became CommonJS: its own exports are one level deeper.
  const inner = loaded['default'];
  const wasModule = typeof inner === 'object' && inner !== null && '__esModule' in inner;
  return wasModule ? inner : loaded;
}

function isTypeScript(file: string): boolean {
  return file.endsWith('.ts');
}

/** Node takes its files for CommonJS then, whatever they hold. */
function callsItselfCommonJs(url: string): boolean {
  const packageJson = findPackageJSON(url);
  if (packageJson === undefined) return false;
  try {
    const { type } = JSON.parse(readFileSync(packageJson, 'utf8')) as { readonly type?: unknown };
    return type === 'commonjs';
  } catch {
    // Whatever is wrong with it, the loader says it better.
    return false;
  }
}

const FOR_COMPILERS: ReadonlySet<unknown> = new Set([
  'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX',
  'ERR_INVALID_TYPESCRIPT_SYNTAX',
  'ERR_UNSUPPORTED_NODE_MODULES_TYPE_STRIPPING',
  'ERR_UNSUPPORTED_DIR_IMPORT',
  'ERR_MODULE_NOT_FOUND',
  'MODULE_NOT_FOUND',
]);

/** Such errors come before any of the file's code has run, so trying again does nothing twice. */
function needsCompiler(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // One that the code itself throws, as JSON.parse does, was not thrown by Node's loader.
  const thrower = /\n\s+at (.*)/.exec(error.stack ?? '')?.[1] ?? 'node:';
  const isOfLoader = error instanceof SyntaxError && thrower.includes('node:');
  return isOfLoader || ('code' in error && FOR_COMPILERS.has(error.code));
}

function nearest(folder: string, name: string): string | undefined {
  const file = path.join(folder, name);
  if (existsSync(file)) return file;
  const parent = path.dirname(folder);
  return parent === folder ? undefined : nearest(parent, name);
}

import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { findPackageJSON, registerHooks, setSourceMapsSupport } from 'node:module';
import path from 'node:path';
import { pathToFileURL, fileURLToPath } from 'node:url';
import { isCommonJs } from './module-format.ts';
import { runInModuleScope, shareModule } from './module-scope.ts';

export type LoadedModule = Readonly<Record<string, unknown>>;

/** Resolves Gong's entry points to this installation, wherever the user's file is. */
const PROVIDED_MODULES: ReadonlyMap<string, string> = new Map([
  ['gong', new URL('../../library/index.ts', import.meta.url).href],
  ['gong/checker', new URL('../../../checker/index.ts', import.meta.url).href],
  ['gong/config', new URL('../../experiments/nightly/config/kit.ts', import.meta.url).href],
  ['gong/target', new URL('../../targets/kit.ts', import.meta.url).href],
]);

/**
 * Loads a user's JavaScript or TypeScript file, such as a target or a model. Node's loader handles
 * most files. The rest go through tsx: enums, decorators, extensionless imports, tsconfig `paths`,
 * types imported as values, and ES modules in a CommonJS package, as `npm init -y` creates.
 *
 * @param provided - the URLs of Gong's modules, by the specifier under which the file may import
 *   them
 * @throws the file's own error, or the reason why neither loader can load it
 */
export async function loadModule(
  file: string,
  provided: ReadonlyMap<string, string> = PROVIDED_MODULES,
): Promise<LoadedModule> {
  registerProvidedModules(provided);
  for (const url of provided.values()) await shareModule(url);
  if (hasUpperCaseExtension(file)) await registerUpperCaseExtensionFile(file);
  const url = pathToFileURL(file).href;
  if (file.endsWith('.ts') && isInCommonJsPackage(url)) return loadWithTsx(file);
  try {
    return (await import(url)) as LoadedModule;
  } catch (error) {
    if (!shouldRetryWithTsx(error)) throw error;
    // The failed import may have left these modules half loaded, and tsx cannot require such a module.
    await Promise.all(Array.from(provided.values(), (one) => import(one)));
    return loadWithTsx(file);
  }
}

const providedUrls = new Map<string, string>();

/** Registers module specifiers permanently, because a user's file may import them lazily. */
function registerProvidedModules(modules: ReadonlyMap<string, string>): void {
  if (providedUrls.size === 0) {
    registerHooks({
      resolve(specifier, context, next) {
        const url = providedUrls.get(specifier);
        return url === undefined ? next(specifier, context) : { url, shortCircuit: true };
      },
    });
  }
  for (const [name, url] of modules) providedUrls.set(name, url);
}

async function loadWithTsx(file: string): Promise<LoadedModule> {
  const { tsImport } = await runInModuleScope(undefined, () => import('tsx/esm/api'));
  const url = pathToFileURL(file).href;
  const tsconfig = findFileInAncestors(path.dirname(file), 'tsconfig.json') ?? false;
  const loaded = (await tsImport(url, { parentURL: url, tsconfig })) as LoadedModule;
  // An ES module that was compiled to CommonJS has its exports one level deeper.
  const inner = loaded['default'];
  const wasModule = typeof inner === 'object' && inner !== null && '__esModule' in inner;
  return wasModule ? inner : loaded;
}

/** Node applies a package's `"type": "commonjs"` regardless of the file's syntax. */
function isInCommonJsPackage(url: string): boolean {
  const packageJson = findPackageJSON(url);
  if (packageJson === undefined) return false;
  try {
    const { type } = JSON.parse(readFileSync(packageJson, 'utf8')) as { readonly type?: unknown };
    return type === 'commonjs';
  } catch {
    // The loader gives a better error for an invalid package.json.
    return false;
  }
}

const TSX_FALLBACK_ERROR_CODES: ReadonlySet<unknown> = new Set([
  'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX',
  'ERR_INVALID_TYPESCRIPT_SYNTAX',
  'ERR_UNSUPPORTED_NODE_MODULES_TYPE_STRIPPING',
  'ERR_UNSUPPORTED_DIR_IMPORT',
  'ERR_MODULE_NOT_FOUND',
  'MODULE_NOT_FOUND',
]);

/** Whether loading failed before any of the file's code ran, so that a retry with tsx is safe. */
function shouldRetryWithTsx(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // A SyntaxError from the file's own code, such as from JSON.parse, is not a loader error.
  const thrower = /\n\s+at (.*)/.exec(error.stack ?? '')?.[1] ?? 'node:';
  const isOfLoader = error instanceof SyntaxError && thrower.includes('node:');
  return isOfLoader || ('code' in error && TSX_FALLBACK_ERROR_CODES.has(error.code));
}

function findFileInAncestors(folder: string, name: string): string | undefined {
  const file = path.join(folder, name);
  if (existsSync(file)) return file;
  const parent = path.dirname(folder);
  return parent === folder ? undefined : findFileInAncestors(parent, name);
}

/** Whether the file is JavaScript or TypeScript with an extension such as `.TS`, which Node and tsx reject. */
function hasUpperCaseExtension(file: string): boolean {
  const extension = path.extname(file);
  return /^\.[cm]?[jt]s$/i.test(extension) && extension !== extension.toLowerCase();
}

/**
 * Makes a file with an upper-case extension importable under its own URL, so that relative imports
 * and `import.meta` work. Throws if the file is unreadable or has a syntax error.
 */
async function registerUpperCaseExtensionFile(file: string): Promise<void> {
  const realPath = realpathSync(file);
  const text = readFileSync(realPath, 'utf8');
  const source = /ts$/i.test(file) ? await compileTypeScript(text, file) : text;
  const format = isCommonJs(source) ? 'commonjs' : 'module';
  registerHooks({
    load(url, context, next) {
      const isThisFile = url.startsWith('file:') && fileURLToPath(url) === realPath;
      return isThisFile ? { format, source, shortCircuit: true } : next(url, context);
    },
  });
}

async function compileTypeScript(typeScript: string, sourcefile: string): Promise<string> {
  const { transform } = await runInModuleScope(undefined, () => import('esbuild'));
  // Source maps make error messages refer to the lines of the user's file.
  setSourceMapsSupport(true);
  const target = `node${process.versions.node}`;
  const options = { loader: 'ts', target, sourcefile, sourcemap: 'inline' } as const;
  return (await transform(typeScript, options)).code;
}

import { AsyncLocalStorage } from 'node:async_hooks';
import { Module, registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import { getOrCreate } from '../get-or-create.ts';
import { isCommonJs } from './module-format.ts';

const SCOPE_PARAMETER = 'gong-scope';

const currentScope = new AsyncLocalStorage<string | undefined>();
let isInstalled = false;

/**
 * Runs `act` so that the modules which it loads, now or later, are separate instances from those of
 * any other scope. Only built-in modules and native addons are shared.
 *
 * @param scope - any name, or undefined for the scope of Gong's own modules
 */
export function runInModuleScope<T>(scope: string | undefined, act: () => T): T {
  if (!isInstalled) {
    if (scope === undefined) return act();
    isInstalled = true;
    separateEsModules();
    separateCommonJsModules();
    separateRequiredEsModules();
  }
  return currentScope.run(scope, act);
}

const sharedUrls = new Set<string>();

/** Loads one of Gong's ES modules, and makes all scopes use that instance. */
export async function shareModule(url: string): Promise<void> {
  sharedUrls.add(url);
  if (currentScope.getStore() !== undefined) await currentScope.run(undefined, () => import(url));
}

/** Node caches an ES module by its URL, including the query. */
function separateEsModules(): void {
  registerHooks({
    resolve(specifier, context, next) {
      const resolved = next(specifier, context);
      const scope = currentScope.getStore();
      if (scope === undefined || !resolved.url.startsWith('file:') || sharedUrls.has(resolved.url))
        return resolved;
      const url = new URL(resolved.url);
      url.searchParams.set(SCOPE_PARAMETER, scope);
      return { ...resolved, url: url.href };
    },
  });
}

/** Node caches a CommonJS module by its path, in the object that it publishes as `require.cache`. */
function separateCommonJsModules(): void {
  let common: object = Reflect.get(Module, '_cache');
  const caches = new Map<string, object>();
  // Many native addons cannot be loaded twice.
  const select = (own: object, file: string | symbol): object =>
    String(file).endsWith('.node') ? common : own;
  const createCache = (): object =>
    new Proxy(Object.create(null), {
      get: (own, file) => Reflect.get(select(own, file), file),
      set: (own, file, module) => Reflect.set(select(own, file), file, module),
      deleteProperty: (own, file) => Reflect.deleteProperty(select(own, file), file),
    });
  Object.defineProperty(Module, '_cache', {
    get() {
      const scope = currentScope.getStore();
      return scope === undefined ? common : getOrCreate(caches, scope, createCache);
    },
    set(cache: object) {
      common = cache;
    },
  });
}

type Compile = (this: Module, source: string, file: string, format?: string) => unknown;

/** `require` caches an ES module without its query, so it gets a wrapper that imports the module. */
function separateRequiredEsModules(): void {
  const compile: Compile = Reflect.get(Module.prototype, '_compile');
  const compileInScope: Compile = function (source, file, format) {
    const scope = currentScope.getStore();
    if (scope === undefined || !(format?.startsWith('module') ?? !isCommonJs(source)))
      return compile.call(this, source, file, format);
    const wrapper = `import * as all from ${JSON.stringify(pathToFileURL(file).href)};
      const result = all['module.exports'] ?? ('default' in all ? { __esModule: true, ...all } : all);
      export { result as 'module.exports' };`;
    return compile.call(this, wrapper, `${file}.${scope}.mjs`, 'module');
  };
  Reflect.set(Module.prototype, '_compile', compileInScope);
}

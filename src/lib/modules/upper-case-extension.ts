import { readFileSync, realpathSync } from 'node:fs';
import { registerHooks, setSourceMapsSupport } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';

/** Whether the file is JavaScript or TypeScript with an extension such as `.TS`, which Node and tsx reject. */
export function hasUpperCaseExtension(file: string): boolean {
  const extension = path.extname(file);
  return /^\.[cm]?[jt]s$/i.test(extension) && extension !== extension.toLowerCase();
}

/**
 * Makes a file with an upper-case extension importable under its own URL, so that relative imports
 * and `import.meta` work. Throws if the file is unreadable or has a syntax error.
 */
export async function registerUpperCaseFile(file: string): Promise<void> {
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
  const { transform } = await import('esbuild');
  // Source maps make error messages refer to the lines of the user's file.
  setSourceMapsSupport(true);
  const target = `node${process.versions.node}`;
  const options = { loader: 'ts', target, sourcefile, sourcemap: 'inline' } as const;
  return (await transform(typeScript, options)).code;
}

/** Node's rule for a file of unknown format: it is CommonJS if it parses as the body of a function. */
function isCommonJs(source: string): boolean {
  try {
    compileFunction(source);
    return true;
  } catch {
    return false;
  }
}

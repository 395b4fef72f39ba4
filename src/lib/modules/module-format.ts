import { compileFunction } from 'node:vm';

/** Node's rule for a file of unknown format: it is CommonJS if it parses as the body of a function. */
export function isCommonJs(source: string): boolean {
  try {
    compileFunction(source);
    return true;
  } catch {
    return false;
  }
}

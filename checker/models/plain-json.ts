const DEPTH_MAX = 64;

/**
 * A fast path for `findNonJson`: true only for valid values that consist of arrays, plain objects
 * and primitives.
 *
 * @param valid - a valid value, such as the previous state. Parts that are shared with it are skipped.
 */
export function isPlainJson(value: unknown, valid: unknown, depth: number = 0): boolean {
  if (typeof value === 'number') return !Number.isNaN(value);
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean';
  if (value === null || value === valid) return true;
  if (depth > DEPTH_MAX) return false;
  if (Array.isArray(value))
    return hasPlainElements(value, Array.isArray(valid) ? valid : [], depth + 1);
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  // For a large object, listing the values is twice as fast as looking up its names.
  const shared = typeof valid === 'object' && valid !== null ? Object.values(valid) : [];
  return hasPlainElements(Object.values(value), shared, depth + 1);
}

function hasPlainElements(
  array: readonly unknown[],
  valid: readonly unknown[],
  depth: number,
): boolean {
  for (let i = 0; i < array.length; i++) {
    const element = array[i];
    if (
      typeof element === 'number' ? Number.isNaN(element) : !isPlainJson(element, valid[i], depth)
    )
      return false;
  }
  return true;
}

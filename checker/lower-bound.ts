/** Binary search: returns the index of the first element of `sorted` that is not `isBelow`. */
export function lowerBound<T>(sorted: ArrayLike<T>, isBelow: (element: T) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBelow(sorted[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}

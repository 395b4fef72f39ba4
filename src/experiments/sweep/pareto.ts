/**
 * Returns the Pareto front: the items that no other item dominates.
 *
 * @param getCosts - lower is better in each cost. An item with a null cost is excluded
 */
export function frontOf<T>(
  items: readonly T[],
  figuresOf: (item: T) => readonly (number | null)[],
): readonly T[] {
  const known = items.flatMap((item) => {
    const figures = figuresOf(item).filter((figure) => figure !== null);
    return figures.length === figuresOf(item).length ? [{ item, figures }] : [];
  });
  return known
    .filter(({ figures }) => !known.some((other) => beats(other.figures, figures)))
    .map(({ item }) => item);
}

function beats(a: readonly number[], b: readonly number[]): boolean {
  const isNowhereWorse = a.every((figure, i) => figure <= (b[i] ?? Infinity));
  return isNowhereWorse && a.some((figure, i) => figure < (b[i] ?? -Infinity));
}

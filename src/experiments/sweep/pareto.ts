/**
 * Those that nothing else beats: no other is at least as good in everything and better in something.
 *
 * @param figuresOf - lower is better in each; null where one is not known, and then it is not compared
 * @see Pareto's front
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

/**
 * Adjusts p-values to control the family-wise error rate. Keeps their order and caps them at 1.
 *
 * @see Holm 1979, A simple sequentially rejective multiple test procedure
 */
export function adjustHolm(pValues: readonly number[]): number[] {
  const order = pValues.map((value, at) => ({ value, at })).toSorted((a, b) => a.value - b.value);
  const adjusted: number[] = [];
  let greatest = 0;
  order.forEach(({ value, at }, rank) => {
    greatest = Math.max(greatest, Math.min(1, value * (pValues.length - rank)));
    adjusted[at] = greatest;
  });
  return adjusted;
}

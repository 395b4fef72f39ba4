/** A register whose unique values are objects, or with `arrays=1` arrays of the same names and values. */
export function simulate({ arrays = 0, random, below }) {
  let [current, n] = [null, 0];
  const draw = () => {
    const document = { id: ++n, owner: below(100) };
    return arrays ? Object.entries(document).flat() : document;
  };
  return {
    next: () => (random() < 0.5 ? { f: 'read' } : { f: 'write', value: draw() }),
    apply: ({ f, value }) => (f === 'read' ? current : (current = value)),
  };
}

/** The stock of three articles. An order reserves pieces under its id, and is shipped or cancelled. */
export const model = {
  name: 'own-warehouse',
  functions: ['restock', 'order', 'ship', 'cancel', 'stock'],
  initial: { free: [20, 20, 20], orders: {} },
  step(state, { f, input }) {
    const { free, orders } = state;
    const add = (article, pieces) => free.with(article, free[article] + pieces);
    if (f === 'stock') return [{ state, output: free }];
    if (f === 'restock') return [{ state: { orders, free: add(input.article, input.pieces) } }];
    if (f === 'order') {
      const { id, article, pieces } = input;
      if (free[article] < pieces) return [{ state, output: false }];
      const reserved = { ...orders, [id]: [article, pieces] };
      return [{ state: { free: add(article, -pieces), orders: reserved }, output: true }];
    }
    const { [input]: order, ...rest } = orders;
    if (order === undefined) return [{ state, output: false }];
    return [{ state: { free: f === 'ship' ? free : add(...order), orders: rest }, output: true }];
  },
  isReadOnly: ({ f }) => f === 'stock',
};

export function simulate({ random, below }) {
  const [free, orders] = [[20, 20, 20], new Map()];
  let n = 0;
  return {
    next() {
      const [choice, article, pieces] = [random(), below(3), 1 + below(5)];
      if (choice < 0.3) return { f: 'stock' };
      if (choice < 0.45 && free[article] < 30) return { f: 'restock', value: { article, pieces } };
      if (choice < 0.7) return { f: 'order', value: { id: `order${++n}`, article, pieces } };
      const id = [...orders.keys()][below(orders.size)] ?? `order${n}`;
      return { f: choice < 0.9 ? 'ship' : 'cancel', value: id };
    },
    apply({ f, value }) {
      if (f === 'stock') return [...free];
      if (f === 'restock') return ((free[value.article] += value.pieces), null);
      if (f === 'order') {
        if (free[value.article] < value.pieces) return false;
        free[value.article] -= value.pieces;
        return (orders.set(value.id, value), true);
      }
      const order = orders.get(value);
      if (order !== undefined && f === 'cancel') free[order.article] += order.pieces;
      return orders.delete(value);
    },
    // An order is closed twice.
    spoil: ({ f }, isClosed) => (f === 'ship' && !isClosed ? true : undefined),
  };
}

// The library runs on Node 20, which has neither `Map.groupBy` nor iterator helpers.

/** Like `Map.groupBy`. */
export function groupBy<Key, Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** Like `Iterator.prototype.some`. */
export function some<Item>(items: Iterable<Item>, matches: (item: Item) => boolean): boolean {
  for (const item of items) if (matches(item)) return true;
  return false;
}

/** Like `Iterator.prototype.find`. */
export function find<Item>(
  items: Iterable<Item>,
  matches: (item: Item) => boolean,
): Item | undefined {
  for (const item of items) if (matches(item)) return item;
  return undefined;
}

/** Like `Iterator.prototype.map`. It is lazy, so `convert` may return the same cursor each time. */
export function* map<Item, Result>(
  items: Iterable<Item>,
  convert: (item: Item) => Result,
): Generator<Result> {
  for (const item of items) yield convert(item);
}

/** Like `Map.prototype.getOrInsertComputed`, which Node 24 lacks. */
export function getOrCreate<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => V,
): V {
  const known = map.get(key);
  if (known !== undefined && known !== null) return known;
  const value = create();
  map.set(key, value);
  return value;
}

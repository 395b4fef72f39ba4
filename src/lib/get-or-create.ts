/** Like `Map.prototype.getOrInsertComputed`, which Node 24 lacks. */
export function getOrCreate<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  const value = map.get(key) ?? create();
  map.set(key, value);
  return value;
}

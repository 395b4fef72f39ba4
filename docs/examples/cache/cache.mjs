/** A read-through cache. Its bug: a slow read can fill the cache with an overwritten value. */
export function createCache(store) {
  const cached = new Map();
  return {
    async get(key) {
      if (cached.has(key)) return cached.get(key);
      const value = await store.get(key);
      cached.set(key, value);
      return value;
    },
    async set(key, value) {
      await store.set(key, value);
      cached.delete(key);
    },
  };
}

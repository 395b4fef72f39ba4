import type { StoreError } from '../contracts/client.ts';

/** Classifies an error in etcd's words, which target files and drivers also pass on. */
export function toStoreError(error: string): StoreError {
  if (error.includes('compacted')) return { error, missing: 'revision' };
  return error.includes('lease not found') ? { error, missing: 'lease' } : { error };
}

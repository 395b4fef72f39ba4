import type { AbsentKeyRequest, OmittedRequest } from '../contracts/absent-keys.ts';

const REQUEST_TEXTS: Readonly<Record<AbsentKeyRequest, string>> = {
  create: 'a cas that creates a key',
  expect: 'a cas that expects a value of an absent key',
  delete: 'deletes of registers',
  recreate: 'a cas that creates a deleted key',
};

export function describeOmittedRequest({ request, why }: OmittedRequest): string {
  return `${REQUEST_TEXTS[request]}: ${why}`;
}

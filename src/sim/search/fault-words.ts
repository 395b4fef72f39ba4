import type { Json } from '../../../checker/index.ts';

/** Formats a fault value for traces as an S-expression, such as `(groups ((n1) (n2 n3)))`. */
export function inWords(json: Json): string {
  if (json === null || typeof json !== 'object') return String(json);
  if (Array.isArray(json)) return `(${json.map((item: Json) => inWords(item)).join(' ')})`;
  const fields = Object.entries(json).map(([name, value = null]: [string, Json | undefined]) => {
    return `${name} ${inWords(value)}`;
  });
  return `(${fields.join(' ')})`;
}

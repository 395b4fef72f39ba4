/** Fills in `{key}` and `{value}` in the requests of an own load. */
import { makeRandom } from '../../../lib/prng.ts';
import { createKeySampler } from './keys.ts';
import type { OwnLoadContext } from './own-load.ts';
import { ValueGenerator } from './values.ts';

const PLACEHOLDER_PATTERN = /(\{key\}|\{value\})/;

/** A text, split so that its placeholders are at the odd positions. */
export type Template = readonly string[];

export function parseTemplate(text: string): Template {
  return text.split(PLACEHOLDER_PATTERN);
}

export function hasPlaceholder(text: string): boolean {
  return PLACEHOLDER_PATTERN.test(text);
}

/** The source of the keys and values of one worker. Neither needs escaping in a URL or in JSON. */
export class PlaceholderSource {
  readonly drawKey: () => string;
  readonly #values: ValueGenerator;

  constructor({ data, seed }: Pick<OwnLoadContext, 'data' | 'seed'>) {
    const [sample, random] = [createKeySampler(data.keys, data.distribution), makeRandom(seed)];
    this.drawKey = () => String(sample(random));
    this.#values = new ValueGenerator(data, seed);
  }

  /** @param key - one request has the same key in all of its parts */
  fill(template: Template, key: string): string {
    let text = template[0] ?? '';
    for (let i = 1; i < template.length; i += 2)
      text += (template[i] === '{key}' ? key : this.#values.nextValue(key)) + template[i + 1];
    return text;
  }
}

import { entryOf } from '../../lib/endpoint.ts';
import { type EndpointUrl, endpointError } from './url.ts';

export const BOOLEAN_CHOICES: Readonly<Record<string, boolean>> = {
  true: true,
  1: true,
  false: false,
  0: false,
};

/** Clients spell one name as `ssl-mode`, `ssl_mode` and `sslMode`, and its values likewise. */
const normalize = (text: string): string => text.toLowerCase().replaceAll(/[-_\s]/g, '');

/** The query of an endpoint's URL. Every parameter is either read, or named in a warning or an error. */
export class UrlParameters {
  readonly #url: string;
  /** The last of several parameters with one name counts. */
  readonly #unread: Map<string, readonly [name: string, value: string]>;
  readonly #variables: Readonly<Record<string, string>>;
  readonly #warnings: string[] = [];

  /**
   * @param variables - for each name, the environment variable that applies if the URL lacks it
   * @throws UserError (`usage`, GONG-E484) if two spellings of one name have different values
   */
  constructor(
    url: string,
    parameters: EndpointUrl['parameters'],
    variables: Readonly<Record<string, string>> = {},
  ) {
    this.#url = url;
    this.#unread = new Map(parameters.map((pair) => [normalize(pair[0]), pair]));
    this.#variables = variables;
    for (const [name, value] of new Map(parameters)) {
      const [last = name, lastValue = value] = this.#unread.get(normalize(name)) ?? [];
      if (normalize(value) !== normalize(lastValue))
        throw endpointError(
          url,
          `has different values for ${name} and ${last}`,
          'Gong reads both as one parameter',
          'remove one of them',
        );
    }
  }

  /** Returns the value of the first of these synonyms that has one. */
  read(...names: readonly string[]): string | undefined {
    return this.#take(names)?.[1];
  }

  /** @throws UserError (`usage`, GONG-E484) for a value that is not a key of `choices` */
  choose<T>(name: string, choices: Readonly<Record<string, T>>): T | undefined {
    const [spelled, value] = this.#take([name]) ?? [];
    if (value === undefined) return undefined;
    const choice = Object.entries(choices).find(([key]) => normalize(key) === normalize(value));
    if (choice !== undefined) return choice[1];
    throw endpointError(
      this.#url,
      `has a value of ${spelled} that Gong does not support`,
      `the supported values are ${Object.keys(choices).join(', ')}`,
      `change or remove ${spelled}`,
    );
  }

  /** Warns of those of the parameters that are present. */
  ignore(names: readonly string[], reason: string): void {
    const found = names.flatMap((name) => this.#take([name])?.[0] ?? []);
    if (found.length > 0) this.warn(`Gong ignores ${found.join(', ')}, because ${reason}`);
  }

  warn(sentence: string): void {
    this.#warnings.push(`${entryOf(this.#url)}: ${sentence}`);
  }

  /** Returns the warnings. @throws UserError (`usage`, GONG-E484) if a parameter has not been read */
  finish(): readonly string[] {
    if (this.#unread.size === 0) return this.#warnings;
    // A stray `&` in a password would make its end a name without a value.
    const names = [...this.#unread.values()].map(([name, value]) =>
      value !== '' && /^[\w.-]+$/.test(name) ? name : 'a parameter without a name or a value',
    );
    throw endpointError(
      this.#url,
      `has a parameter that Gong does not support: ${[...new Set(names)].join(', ')}`,
      'without it, Gong might connect in another way than your application does',
      'remove the parameter; docs/reference/urls.md lists the supported ones',
    );
  }

  #take(names: readonly string[]): readonly [name: string, value: string] | undefined {
    const found = names.flatMap((name) => {
      const pair = this.#unread.get(normalize(name));
      this.#unread.delete(normalize(name));
      const variable = this.#variables[name];
      if (pair !== undefined) return [pair];
      return variable === undefined ? [] : [[variable, process.env[variable] ?? ''] as const];
    });
    return found.find(([, value]) => value !== '');
  }
}

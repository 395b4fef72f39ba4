/** Draws the texts of nested values, in the spellings on which a fast path could go wrong. */
export class ValueTextGenerator {
  readonly #random: () => number;
  readonly #isEdn: boolean;
  readonly #oddity: number;

  /** @param oddity - the share of tokens that are invalid or need the general parser */
  constructor(random: () => number, isEdn: boolean, oddity: number) {
    this.#random = random;
    this.#isEdn = isEdn;
    this.#oddity = oddity;
  }

  pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.#random() * from.length)] as T;
  }

  value(depth: number = 3): string {
    const kind = depth === 0 ? 'scalar' : this.pick(['scalar', 'scalar', 'array', 'object']);
    if (kind === 'scalar') return this.#scalar();
    if (kind === 'object') return this.object(depth);
    const elements = this.join(
      Array.from({ length: this.pick([0, 1, 2, 3]) }, () => this.value(depth - 1)),
    );
    return this.#isEdn && this.#random() < 0.2 ? `(${elements})` : `[${elements}]`;
  }

  object(depth: number = 2): string {
    const length = this.#random() < 0.01 ? 80 : this.pick([0, 1, 2, 3]);
    const drawn = Array.from({ length }, () =>
      length > 3 ? `k${Math.floor(100 * this.#random())}` : this.pick(NAMES),
    );
    const names = this.#isOdd() ? [...drawn, ...drawn.slice(0, 1)] : [...new Set(drawn)];
    const members = names.map((name) => {
      const spelled = this.pick([
        `"${name}"`,
        this.#isEdn && /^-?\d/.test(name) ? name : this.name(name),
      ]);
      const key = this.#isOdd() ? this.value(1) : spelled;
      return this.#isOdd()
        ? key
        : key + (this.#isEdn ? ' ' : this.pick([':', ' : '])) + this.value(depth - 1);
    });
    return `{${this.join(members)}}`;
  }

  /** Spells a word as a keyword or a string. */
  name(word: string): string {
    return this.#isEdn ? `:${word}` : `"${word}"`;
  }

  join(elements: readonly string[]): string {
    const ordinary = this.#isEdn ? [' ', ' ', ', '] : [',', ',', ', ', ' , '];
    const text = elements.join(this.pick(this.#isOdd() ? ['', ' ', ',,', '\t'] : ordinary));
    return this.#isOdd() ? `${text},` : text;
  }

  /** Formats an event from the texts of its fields. */
  line(fields: Readonly<Record<string, string | number | undefined>>): string {
    const members = Object.entries(fields).flatMap(([name, text]) =>
      text === undefined ? [] : `${this.name(name)}${this.#isEdn ? ' ' : ':'}${text}`,
    );
    return `{${members.join(', ')}}\n`;
  }

  #scalar(): string {
    if (this.#isOdd()) return this.pick(ODD_SCALARS);
    const decimal = (2000 * this.#random() + 1).toFixed(this.pick([0, 0, 1, 3, 10]));
    const word = this.name(this.pick(NAMES));
    return this.pick([
      decimal,
      `-${decimal}`,
      word,
      this.#isEdn ? 'nil' : 'null',
      this.pick(SCALARS),
    ]);
  }

  #isOdd(): boolean {
    return this.#random() < this.#oddity;
  }
}

/** Most are also the names of fields, tags of results, or members of every object. */
const NAMES =
  'a b 7 10 -1 key value type f process ok Ok Err error found operations __proto__ constructor'.split(
    ' ',
  );
const SCALARS = [
  '0',
  '1.0',
  '0.10',
  '999999999',
  '1073741824',
  '2147483647',
  '999999999999999',
  'true',
  'false',
  '""',
  '"a} [b"',
];
const ODD_SCALARS =
  String.raw`-0 -0.0 007 1. .5 - +1 1e3 1N 1/2 0x1f 9007199254740993 0.12345678901234567 "ü" "a\"b" nil null nilly truer : :a#b :a'b x \a #{1} #_1 ] }`.split(
    ' ',
  );

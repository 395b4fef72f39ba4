import { CLOSE_LIST, CLOSE_MAP, type Forms, Malformed, NIL, OPEN_LIST } from './forms.ts';
import { APPEND } from './history.ts';

/** Atoms of `Forms` say what it is. */
export interface TransactionEvent {
  readonly type: number;
  /** NIL where the event names none. */
  readonly process: number;
  /** Whether it lists operations, which `steps` holds. */
  readonly hasValue: boolean;
  readonly line: number;
}

const WORDS = [
  'type',
  'process',
  'value',
  'invoke',
  'ok',
  'fail',
  'info',
  'append',
  'r',
  'w',
  'read',
  'write',
  'key',
  'time',
  'timestamp',
  'nemesis',
  'applied',
  'false',
] as const;

/** Reads one event after the other, with the operations of its transaction. */
export class EventReader {
  readonly words: Readonly<Record<(typeof WORDS)[number], number>>;
  /**
   * The operations of the last event, by three numbers each: APPEND, key, value; or where the
   * elements that were read begin in `elements`, key, how many they are.
   */
  readonly steps: number[] = [];
  readonly elements: number[] = [];
  /** What the keys are, as soon as an operation has shown it. */
  objects: 'lists' | 'registers' | undefined;
  /** False when events have keys of their own or times that run backwards. This reader ignores both. */
  isPlain = true;
  #time = 0;
  readonly #forms: Forms;
  /** An operation that transactions do not have. */
  #strange: number | undefined;

  constructor(forms: Forms) {
    this.#forms = forms;
    const words = WORDS.map((word) => [word, forms.named(word)]);
    this.words = Object.fromEntries(words) as Record<(typeof WORDS)[number], number>;
  }

  /** Reads the event that begins here. @returns undefined for what the nemesis did */
  read(): TransactionEvent | undefined {
    const forms = this.#forms;
    const { words } = this;
    const { line } = forms;
    this.#strange = undefined;
    forms.at++;
    let type = NIL;
    let process = NIL;
    let hasValue = false;
    let time = this.#time;
    let key = NIL;
    let isApplied = true;
    while (forms.peek() !== CLOSE_MAP) {
      const field = forms.atom();
      if (field === words.type) type = forms.atom();
      else if (field === words.process) process = forms.atom();
      else if (field === words.value) hasValue = this.#value();
      else if (field === words.time || field === words.timestamp) time = forms.digits();
      else if (field === words.key) key = forms.atom();
      else if (field === words.applied) isApplied = forms.atom() !== words.false;
      else forms.pass();
    }
    forms.at++;
    if (process === words.nemesis) return undefined;
    if (this.#strange !== undefined) throw strange(forms.textOf(this.#strange));
    if (time < this.#time || key !== NIL) this.isPlain = false;
    this.#time = time;
    // A transaction whose condition did not hold has changed nothing.
    if (!isApplied && type === words.ok) type = words.fail;
    return { type, process, hasValue, line };
  }

  /** @returns false when there is no transaction */
  #value(): boolean {
    const forms = this.#forms;
    // Setting the length to 0 would free their memory, and each event would have to grow it again.
    while (this.steps.length > 0) this.steps.pop();
    while (this.elements.length > 0) this.elements.pop();
    if (forms.peek() !== OPEN_LIST) {
      forms.pass();
      return false;
    }
    forms.at++;
    while (forms.peek() !== CLOSE_LIST) {
      if (forms.peek() !== OPEN_LIST) {
        // The nemesis has lists of other things.
        forms.pass();
        this.#strange = NIL;
        continue;
      }
      forms.at++;
      this.#step();
      if (forms.peek() !== CLOSE_LIST)
        throw new Malformed('an operation has more than three parts');
      forms.at++;
    }
    forms.at++;
    return true;
  }

  #step(): void {
    const forms = this.#forms;
    const { steps, words } = this;
    const f = forms.peek() === CLOSE_LIST ? NIL : forms.atom();
    const key = forms.peek() === CLOSE_LIST ? NIL : forms.atom();
    if (f === words.append) {
      this.#expect('lists');
      if (forms.peek() === CLOSE_LIST) throw new Malformed('an append has no value');
      steps.push(APPEND, key, forms.atom());
    } else if (f === words.w || f === words.write) {
      this.#expect('registers');
      const value = forms.peek() === CLOSE_LIST ? NIL : forms.atom();
      if (value === NIL)
        throw new Malformed('a write has no value; nil means that a key is absent');
      steps.push(APPEND, key, value);
    } else if (f === words.r || f === words.read) {
      // `[:r x]` is short for `[:r x nil]`.
      steps.push(this.elements.length, key, forms.peek() === CLOSE_LIST ? 0 : this.#list());
    } else {
      while (forms.peek() !== CLOSE_LIST) forms.pass();
      this.#strange = f;
    }
  }

  #expect(objects: 'lists' | 'registers'): void {
    this.objects ??= objects;
    if (this.objects !== objects) throw new Malformed('the history mixes lists and registers');
  }

  /** @returns how many elements it has */
  #list(): number {
    const forms = this.#forms;
    const { elements } = this;
    if (forms.peek() !== OPEN_LIST) {
      const found = forms.atom();
      if (found === NIL) return 0;
      if (this.objects === 'lists')
        throw new Malformed(`a read returned ${forms.textOf(found)}, expected a list`);
      this.objects = 'registers';
      elements.push(found);
      return 1;
    }
    this.#expect('lists');
    forms.at++;
    const before = elements.length;
    forms.atomsInto(elements);
    return elements.length - before;
  }
}

function strange(name: string): Malformed {
  return new Malformed(`a transaction does "${name}", expected "append", "w" or "r"`);
}

import { assertNever } from '../../../lib/assert.ts';
import { makeRandom, type Random } from '../../../lib/prng.ts';
import { SimulatedLock, SimulatedQueue, SimulatedSet } from './collections.ts';
import { SimulatedRegister } from './register.ts';
import { generateTransactions } from './transactions.ts';

/** What is generated. The same options give the same history. */
export interface HistoryOptions {
  readonly object: 'register' | 'queue' | 'set' | 'lock' | 'transactions';
  readonly seed: number;
  /** How many operations are invoked, of all keys together. */
  readonly operations: number;
  /** Clients of each key. Every one is busy all the time. */
  readonly clients: number;
  /** Independent objects; 0 for one without a key. Default 0. */
  readonly keys?: number;
  /** register: values are drawn from 1 … n; every write has its own value when absent. */
  readonly values?: number;
  /** register: share of CAS. Default 0; reads and writes share the rest evenly. */
  readonly casShare?: number;
  /** register: a CAS that finds another value says so (`applied: false`); else it is `fail`. */
  readonly isCasObserved?: boolean;
  /** set: share of reads of the whole. Default 0.0001. */
  readonly readShare?: number;
  /** Share of operations that end `info`: half of them take effect, some much later. Default 0. */
  readonly crashRate?: number;
  /**
   * Plants a violation that no order explains at this share of the history, in one key: a stale read,
   * a lost element, an add that a read misses, a lock held by two.
   */
  readonly violationAt?: number;
  /**
   * How it is written: as Gong's own lines, as JSON lines of others, or as a table of the same events, or one with a row
   * for each operation, as it ended. Tables cannot say `applied: false`. Default: Gong's own lines.
   */
  readonly layout?: Layout | 'table of events' | 'table';
}

/** Lines of JSON as others write them: with spaces, and two fields that Gong does not know. */
export interface Layout {
  /** Of the fields; those that are left out are missing. */
  readonly order: readonly (keyof typeof OTHERS | Field)[];
}

type Field = 'index' | 'time' | 'type' | 'process' | 'f' | 'key' | 'value' | 'applied';
const OTHERS = { host: '"db-1.example"', request: '{"attempt": 1, "tags": ["a", null]}' } as const;
export const LAYOUT_FIELDS: Layout['order'] = [
  'index',
  'time',
  'type',
  'process',
  'f',
  'key',
  'value',
  'applied',
  'host',
  'request',
];

/** One operation under way. */
export interface PendingCall {
  readonly f: string;
  /** JSON text of what is asked. */
  readonly input: string;
  /** Position of its invocation. */
  readonly invokedAt: number;
  /** JSON text of the answer, once it took effect. */
  output: string | undefined;
  /** Certainly did not happen. */
  isFailed: boolean;
  /** `applied: false` at its end. */
  isObservation: boolean;
  /** Ends `info`. */
  readonly isCrashed: boolean;
}

/** An object that clients call. */
export interface Simulated {
  /** Begins an operation; undefined: the client has nothing to ask now. */
  invoke(call: Invocation): PendingCall | undefined;
  /** Takes effect; false: not yet. */
  apply(call: PendingCall): boolean;
  /** It was answered, or is given up. */
  end(call: PendingCall, position: number): void;
}

export interface Invocation {
  readonly client: number;
  readonly position: number;
  readonly isCrashed: boolean;
  /** True from where the violation is to stand. */
  readonly isPlanting: boolean;
}

/** Lines of a history, many in each text. Clients on a correct object, but for what is planted. */
export function* generateHistory(options: HistoryOptions): Generator<string, void> {
  const { object } = options;
  if (object === 'transactions') yield* generateTransactions(options);
  else yield* new Generation({ ...options, object }).run();
}

/** Of histories in which each operation is on one object. */
interface ObjectOptions extends HistoryOptions {
  readonly object: Exclude<HistoryOptions['object'], 'transactions'>;
}

interface Keyed {
  readonly key: string;
  readonly simulated: Simulated;
  /** The violation is to stand here. */
  readonly isChosen: boolean;
}

interface Client {
  process: number;
  call: PendingCall | undefined;
  /** When the call began. */
  startedAt: number;
}

const CHUNK = 1 << 16;

class Generation {
  readonly #options: ObjectOptions;
  readonly #random: Random;
  readonly #objects: readonly Keyed[];
  readonly #clients: Client[];
  /** Crashed ones that do not take effect while their client waits, and those that may do so later. */
  readonly #lost = new Set<PendingCall>();
  readonly #ghosts: { readonly call: PendingCall; readonly simulated: Simulated }[] = [];
  #processes: number;
  #text = '';
  #position = 0;
  #time = 0;
  #invoked = 0;

  constructor(options: ObjectOptions) {
    this.#options = options;
    this.#random = makeRandom(options.seed);
    const { keys = 0 } = options;
    this.#objects = Array.from({ length: Math.max(1, keys) }, (_, i) => ({
      key: keys === 0 ? '' : `k${i}`,
      simulated: simulate(options, this.#random.fork(`object ${i}`)),
      isChosen: i === keys >>> 1,
    }));
    this.#processes = this.#objects.length * options.clients;
    this.#clients = Array.from({ length: this.#processes }, (_, process) => ({
      process,
      call: undefined,
      startedAt: 0,
    }));
    const { layout } = options;
    if (layout === 'table') this.#text = 'process,type,f,key,value,start,end\n';
    if (layout === 'table of events') this.#text = 'time,process,type,f,key,value\n';
  }

  *run(): Generator<string, void> {
    const { operations, clients } = this.#options;
    let underWay = 0;
    let idle = 0;
    while (this.#invoked < operations || underWay > 0) {
      // A client that waits for a lock whose holder has nothing to do any more waits for ever.
      if (idle > 1000 * this.#clients.length) break;
      const at = this.#random.integer(0, this.#clients.length - 1);
      const client = this.#clients[at] as Client;
      const object = this.#objects[Math.floor(at / clients)];
      if (object === undefined) throw new RangeError('every client has an object');
      const { simulated, key } = object;
      idle++;
      const { call } = client;
      if (call === undefined) {
        if (this.#invoked >= operations || !this.#invoke(client, object, at % clients)) continue;
        underWay++;
      } else if (call.output === undefined && !this.#isLost(call)) {
        if (!simulated.apply(call)) continue;
      } else {
        this.#complete(client, call, key);
        simulated.end(call, this.#position - 1);
        client.call = undefined;
        underWay--;
        // Saturated: the next operation begins at once.
        if (this.#invoked < operations && this.#invoke(client, object, at % clients)) underWay++;
      }
      idle = 0;
      this.#haunt();
      if (this.#text.length >= CHUNK) yield this.#take();
    }
    yield this.#take();
  }

  #invoke(client: Client, { simulated, key, isChosen }: Keyed, number: number): boolean {
    const { crashRate = 0, violationAt = Infinity, operations } = this.#options;
    const call = simulated.invoke({
      client: number,
      position: this.#position,
      isCrashed: crashRate > 0 && this.#random.float() < crashRate,
      isPlanting: isChosen && this.#invoked >= violationAt * operations,
    });
    if (call === undefined) return false;
    this.#invoked++;
    client.call = call;
    this.#line('invoke', client, key, call.f, call.input, false);
    // Half of the crashed ones take effect as others do, a quarter later, a quarter never.
    if (!call.isCrashed) return true;
    const fate = this.#random.float();
    if (fate < 0.5) return true;
    if (fate < 0.75) this.#ghosts.push({ call, simulated });
    this.#lost.add(call);
    return true;
  }

  #isLost(call: PendingCall): boolean {
    return call.isCrashed && this.#lost.has(call);
  }

  #complete(client: Client, call: PendingCall, key: string): void {
    if (call.isCrashed) {
      this.#line('info', client, key, call.f, call.input, false);
      client.process = this.#processes++;
      this.#lost.delete(call);
    } else if (call.isFailed) {
      this.#line('fail', client, key, call.f, call.input, false);
    } else {
      this.#line('ok', client, key, call.f, call.output ?? 'null', call.isObservation);
    }
  }

  /** Now and then a crashed operation takes effect after all. */
  #haunt(): void {
    if (this.#ghosts.length === 0 || this.#random.float() > 0.01) return;
    const [ghost] = this.#ghosts.splice(this.#random.integer(0, this.#ghosts.length - 1), 1);
    if (ghost !== undefined) ghost.simulated.apply(ghost.call);
  }

  #line(
    type: string,
    client: Client,
    key: string,
    f: string,
    value: string,
    isObservation: boolean,
  ): void {
    const { layout } = this.#options;
    const { process } = client;
    this.#time += this.#random.integer(1_000, 100_000);
    const time = this.#time;
    const position = this.#position++;
    const applied = isObservation ? 'false' : '';
    if (typeof layout === 'object') {
      const fields = {
        ...OTHERS,
        index: position,
        time,
        type: `"${type}"`,
        process,
        f: `"${f}"`,
        key: key === '' ? '' : `"${key}"`,
        value,
        applied,
      };
      const members = layout.order.flatMap((name) =>
        fields[name] === '' ? [] : [`"${name}": ${fields[name]}`],
      );
      this.#text += `{${members.join(', ')}}\n`;
      return;
    }
    if (layout === undefined) {
      const named = key === '' ? '' : `"key":"${key}",`;
      this.#text +=
        `{"index":${position},"time":${time},"type":"${type}","process":${process},` +
        `"f":"${f}",${named}"value":${value}${applied === '' ? '' : `,"applied":${applied}`}}\n`;
      return;
    }
    const cell = value === 'null' ? '' : value.includes(',') ? `"${value}"` : value;
    if (layout === 'table of events') {
      this.#text += `${time},${process},${type},${f},${key},${cell}\n`;
    } else if (type === 'invoke') {
      client.startedAt = time;
    } else {
      this.#text += `${process},${type},${f},${key},${cell},${client.startedAt},${time}\n`;
    }
  }

  #take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

function simulate(options: ObjectOptions, random: Random): Simulated {
  switch (options.object) {
    case 'register':
      return new SimulatedRegister(options, random);
    case 'queue':
      return new SimulatedQueue(random);
    case 'set':
      return new SimulatedSet(random, options.readShare ?? 0.0001);
    case 'lock':
      return new SimulatedLock();
    default:
      return assertNever(options.object);
  }
}

import type { HistoryEvent, Json } from '../history/history.ts';

/** An operation as its events tell it, whatever became of it. */
interface Told {
  readonly f: string;
  readonly process: number;
  readonly input: Json;
  readonly output: Json;
  /** The time of its invocation, in milliseconds. */
  readonly begin: number;
  /** Infinity: it is not known to have ended. */
  readonly end: number;
  readonly type: 'ok' | 'fail' | 'info';
  readonly applied: boolean;
  readonly node: string | undefined;
  readonly servedBy: string | undefined;
}

type Check = (found: readonly string[], told: readonly Told[]) => boolean;

const same = (a: Json | undefined, b: Json | undefined): boolean =>
  JSON.stringify(a) === JSON.stringify(b);

/** A value as sentences show it. */
const valueOf = (text: string): Json =>
  text === 'null (absent)' ? null : (JSON.parse(text) as Json);

/** Of one object. */
function toldBy(events: readonly HistoryEvent[]): readonly Told[] {
  return events.flatMap((event, at): Told[] => {
    const { type, process, f, value } = event;
    if (type !== 'invoke' || process === 'nemesis') return [];
    const after = events.slice(at + 1).find((each) => each.process === process);
    const begin = event.time / 1e6;
    const asked = { f, process, input: value, begin, node: event.node, servedBy: after?.servedBy };
    if (after === undefined || after.type === 'info' || after.type === 'invoke') {
      return [{ ...asked, output: null, end: Infinity, type: 'info', applied: true }];
    }
    const { time, value: output, applied = true } = after;
    return [{ ...asked, output, end: time / 1e6, type: after.type, applied }];
  });
}

/** What it would leave, where that is one value; undefined: nothing new. */
function made({ f, input }: Told): Json | undefined {
  if (f === 'cas') return (input as readonly Json[])[1];
  if (f === 'delete') return null;
  return ['write', 'put', 'enqueue', 'push', 'add', 'append'].includes(f) ? input : undefined;
}

/** What it saw, or found when it took effect. */
function seen({ f, input, output }: Told): Json | undefined {
  if (f === 'cas') return (input as readonly Json[])[0];
  return ['read', 'get', 'dequeue', 'pop'].includes(f) ? output : undefined;
}

const isDone = ({ type, applied }: Told): boolean => type !== 'fail' && applied;
const isAcknowledged = (each: Told): boolean => each.type === 'ok' && each.applied;
const millisecond = (text: string): number => Math.round(Number(text) * 1000);

const BY = String.raw`by process (\d+) at (\d+\.\d{3}) s`;
const AT = String.raw`at (\d+\.\d{3}) s by process (\d+)`;
const OF_KEY = String.raw`(?: of key \S+)?`;
const NAMED = String.raw`(\w+)${OF_KEY} ${BY}`;
const GAP = String.raw`(?: \((\d+(?:\.\d+)?) (ms|s) earlier\))?`;
const WHY = ': a dirty read, or a time-out that was recorded as a failure';
const REFUSED = String.raw`(?:\((the first )?${BY}\))`;

/** Who began it then, and what it was. */
function named(told: readonly Told[], f: string, process: string, time: string): Told {
  const found = told.find(
    (each) => each.f === f && each.process === Number(process) && each.begin === millisecond(time),
  );
  if (found === undefined) throw new Error(`no ${f} by process ${process} began at ${time}`);
  return found;
}

/** Who completed then. */
function answered(told: readonly Told[], time: string, process: string): Told {
  const found = told.find(
    (each) => each.process === Number(process) && each.end === millisecond(time),
  );
  if (found?.type !== 'ok') throw new Error(`process ${process} was not answered at ${time}`);
  return found;
}

function isGap(from: Told, to: Told, count: string, unit: string): boolean {
  const ms = to.begin - from.end;
  return count === '' || Math.abs(Number(count) * (unit === 's' ? 1000 : 1) - ms) <= ms / 100;
}

/** The subject: what is said of it in the beginning of a sentence. */
const SUBJECT = String.raw`${NAMED} (?:(found it absent)|(returned|holds) (.+?)|(?:of (.+?) )?was acknowledged by (\d+\.\d{3}) s and expects (.+?))`;

interface Subject {
  readonly it: Told;
  readonly value: Json;
}

function subjectOf(told: readonly Told[], groups: readonly string[]): Subject {
  const [f = '', process = '', time = '', absent = '', verb = '', value = ''] = groups;
  const it = named(told, f, process, time);
  const [, , , , , , input = '', end = '', expected = ''] = groups;
  if (it.type !== 'ok') throw new Error('nobody answered it');
  if (absent !== '') return { it, value: must(it.output === null, null) };
  if (expected !== '') {
    const told = valueOf(expected);
    const isSo = same(it.input, valueOf(input)) && it.end === millisecond(end);
    return { it, value: must(isSo && same(seen(it), told), told) };
  }
  const its = valueOf(value);
  const isSo = verb === 'holds' ? holds(it.output, its) : same(it.output, its);
  return { it, value: must(isSo, its) };
}
const SUBJECT_GROUPS = 9;

function holds(elements: Json, element: Json): boolean {
  return Array.isArray(elements) && elements.some((each) => same(each as Json, element));
}

function must<T>(isSo: boolean, value: T): T {
  if (!isSo) throw new Error('the subject was not told that');
  return value;
}

/** Who failed, as the sentence has it: all of them and the first. */
function isRefused(
  told: readonly Told[],
  groups: readonly string[],
  isMeant: (each: Told) => boolean,
): boolean {
  const [several = '', process = '', time = ''] = groups;
  const all = told.filter((each) => !isDone(each) && isMeant(each));
  const [first] = all;
  const isFirst = first?.process === Number(process) && first.begin === millisecond(time);
  return isFirst && all.length > 1 === (several !== '');
}

const sum = (all: readonly Told[]): number =>
  all.reduce((total, { f, input }) => total + (f === 'read' ? 0 : Number(input)), 0);

const accountName = (name: Json): string =>
  typeof name === 'string' ? name : JSON.stringify(name);

/** By account, as a read tells them. */
function balances({ output }: Told): ReadonlyMap<string, Json> {
  const pairs = Array.isArray(output)
    ? (output as readonly (readonly [Json, Json])[])
    : Object.entries(output ?? {});
  return new Map(pairs.map(([account, balance]) => [accountName(account), balance]));
}

/** Of all accounts; a read may tell nothing else. */
const totalOf = (it: Told): number =>
  typeof it.output === 'number'
    ? it.output
    : [...balances(it).values()].reduce<number>((total, each) => total + Number(each), 0);

const accountOf = (text: string): string => accountName(valueOf(text));

const LEFT = String.raw`all that happened before had left (.+?)`;

/** Each form that a sentence can have, and what must be so where it is said. */
const FORMS: readonly (readonly [string, string, Check])[] = [
  [
    'nobody had written it',
    `${SUBJECT}, but (?:${LEFT}, and )?nobody had begun to (?:delete it|\\w+ (?:it|.+?)) (by then|since)`,
    (groups, told) => {
      const { it, value } = subjectOf(told, groups);
      const [left = '', when = ''] = groups.slice(SUBJECT_GROUPS);
      const makers = told.filter((each) => each.begin < it.end && same(made(each), value));
      if (when === 'by then') return makers.length === 0;
      // Since when? It was so at some time before, and the state can have been that one then.
      const last = Math.max(-1, ...makers.map(({ begin }) => begin));
      const state = left === 'absent' ? null : valueOf(left);
      const isState = state === null || told.some((each) => same(made(each), state));
      return last < it.begin && isState && !same(state, value);
    },
  ],
  [
    'only a failed one had written it',
    `${SUBJECT}, (?:which|but) only (?:an? \\w+|\\w+) that (?:failed|was not applied|were not applied) had \\w+(?: it)? ${REFUSED}${WHY}`,
    (groups, told) => {
      const { it, value } = subjectOf(told, groups);
      const isMeant = (each: Told): boolean => each.begin < it.end && same(made(each), value);
      const others = told.filter((each) => isDone(each) && isMeant(each));
      return others.length === 0 && isRefused(told, groups.slice(SUBJECT_GROUPS), isMeant);
    },
  ],
  [
    'only a failed one had written it since',
    `${SUBJECT}, but ${LEFT}, and since then only (?:an? \\w+|\\w+) that (?:failed|was not applied|were not applied) had \\w+ (?:.+?) ${REFUSED}${WHY}`,
    (groups, told) => {
      const { it, value } = subjectOf(told, groups);
      const [, , process = '', time = ''] = groups.slice(SUBJECT_GROUPS);
      const first = told.find(
        (each) => each.begin === millisecond(time) && each.process === Number(process),
      );
      if (first === undefined || isDone(first) || !same(made(first), value)) return false;
      return !told.some(
        (each) =>
          isDone(each) &&
          each.begin > first.begin &&
          each.begin < it.end &&
          same(made(each), value),
      );
    },
  ],
  [
    'it was over',
    `${SUBJECT}, but (?:(its deletion|.+?) had been (acknowledged|read)|(it had been found absent)) ${AT}${GAP}(?:; (.+?) had been there by (\\d+\\.\\d{3}) s already, when process (\\d+) was answered)?`,
    (groups, told) => {
      const { it, value } = subjectOf(told, groups);
      const [what = '', how = '', absent = '', time = '', process = '', gap = '', unit = ''] =
        groups.slice(SUBJECT_GROUPS);
      const [there = '', thereTime = '', thereProcess = ''] = groups.slice(SUBJECT_GROUPS + 7);
      const other = answered(told, time, process);
      const newer = absent !== '' || what === 'its deletion' ? null : valueOf(what);
      const isSo = how === 'acknowledged' ? same(made(other), newer) : same(seen(other), newer);
      if (there !== '') {
        const earlier = answered(told, thereTime, thereProcess);
        if (!same(valueOf(there), value) || earlier.end > other.end) return false;
        if (!same(seen(earlier), value) && !same(made(earlier), value)) return false;
      }
      return isSo && other.end < it.begin && !same(newer, value) && isGap(other, it, gap, unit);
    },
  ],
  [
    'two found what was there once',
    `${NAMED} of (.+?) was acknowledged by (\\d+\\.\\d{3}) s, and ${NAMED} of (.+?) was acknowledged by (\\d+\\.\\d{3}) s: both expect (.+?), which was there only once(?: since ${LEFT})?`,
    (groups, told) => {
      const [f1 = '', p1 = '', t1 = '', , , f2 = '', p2 = '', t2 = ''] = groups;
      const both = [named(told, f1, p1, t1), named(told, f2, p2, t2)];
      const [text = '', left = ''] = groups.slice(10);
      const value = valueOf(text);
      const until = Math.max(...both.map(({ end }) => end));
      const makers = told.filter(
        (each) => isDone(each) && each.begin < until && same(made(each), value),
      );
      const isSo = both.every((each) => isAcknowledged(each) && same(seen(each), value));
      if (left === '') return isSo && makers.length + (value === null ? 1 : 0) === 1;
      // Since when? Before one of the two was answered it was there for the last time, or came for it.
      const state = left === 'absent' ? null : valueOf(left);
      const later = makers.filter((each) => each.begin > Math.min(...both.map(({ end }) => end)));
      return isSo && (same(state, value) ? later.length === 0 : later.length <= 1);
    },
  ],
  [
    'it came out too often',
    `(\\w+)${OF_KEY} returned (.+?) (${AT}(?: and ${AT})*), but (\\w+) of it had been asked for (once|\\d+ times) only(?:, beside (one|\\d+) that (?:failed) ${REFUSED}${WHY})?`,
    (groups, told) => {
      const [take = '', text = '', takers = ''] = groups;
      const value = valueOf(text);
      const takes = [...takers.matchAll(new RegExp(AT, 'g'))].map(([, time = '', process = '']) =>
        answered(told, time, process),
      );
      const [put = '', times = '', beside = ''] = groups.slice(7);
      const until = Math.max(...takes.map(({ end }) => end));
      const isPut = (each: Told): boolean =>
        each.f === put && each.begin < until && same(each.input, value);
      const count = told.filter((each) => isDone(each) && isPut(each)).length;
      const failed = told.filter((each) => !isDone(each) && isPut(each)).length;
      const isBeside =
        beside === '' ? failed === 0 : failed === (beside === 'one' ? 1 : Number(beside));
      const said = times === 'once' ? 1 : Number.parseInt(times, 10);
      const isTaken = takes.every((each) => each.f === take && same(each.output, value));
      return isTaken && takes.length > said && said === count && isBeside;
    },
  ],
  [
    'it was not empty',
    `${NAMED} found nothing, but (\\w+) of (.+?) had been acknowledged ${AT}${GAP}, and (nobody had begun to take it out by then|the only other that had begun by then did not get it|none of the (\\d+) others that had begun by then got it|only .+ can have taken it out by then ${REFUSED})`,
    (groups, told) => {
      const [
        f = '',
        p = '',
        t = '',
        put = '',
        text = '',
        time = '',
        process = '',
        gap = '',
        unit = '',
      ] = groups;
      const empty = named(told, f, p, t);
      const inside = answered(told, time, process);
      const value = valueOf(text);
      const takes = (each: Told): boolean =>
        each.f === f && each !== empty && each.begin < empty.end;
      const isOut = told.some(
        (each) => takes(each) && isDone(each) && (each.type === 'info' || same(each.output, value)),
      );
      const isMeant = (each: Told): boolean => takes(each) && each.begin > inside.begin;
      const failed = told.filter((each) => !isDone(each) && isMeant(each));
      const [said = '', others = '', ...refused] = groups.slice(9);
      // Whoever is counted had begun, whatever became of it.
      const count = said.startsWith('nobody') ? 0 : others === '' ? 1 : Number(others);
      const isSo = said.startsWith('only')
        ? isRefused(told, refused, isMeant)
        : failed.length === 0 && (count === 0 || told.filter(takes).length === count);
      return (
        empty.output === null &&
        inside.f === put &&
        same(inside.input, value) &&
        inside.end < empty.begin &&
        isGap(inside, empty, gap, unit) &&
        !isOut &&
        isSo
      );
    },
  ],
  [
    'out of order',
    `${NAMED} returned (.+?), but (\\w+) of (.+?) had been acknowledged ${AT}, before \\w+ of (.+?) began, and \\w+ returned it only ${AT}`,
    (groups, told) => {
      const [
        f = '',
        p = '',
        t = '',
        first = '',
        put = '',
        second = '',
        time = '',
        process = '',
        again = '',
        lateTime = '',
        lateProcess = '',
      ] = groups;
      const soon = named(told, f, p, t);
      const older = answered(told, time, process);
      const late = answered(told, lateTime, lateProcess);
      const newer = told.filter(
        (each) => isDone(each) && each.f === put && same(each.input, valueOf(first)),
      );
      return (
        same(soon.output, valueOf(first)) &&
        first === again &&
        older.f === put &&
        same(older.input, valueOf(second)) &&
        same(late.output, valueOf(second)) &&
        late.begin > soon.end &&
        newer.every((each) => each.begin > older.end)
      );
    },
  ],
  [
    'left behind',
    `${NAMED} returned (.+?), but (\\w+) of (.+?) had been acknowledged ${AT}, before \\w+ of (.+?) began, and nobody had got it(?:: all (\\d+) others that had begun by then returned something else)?`,
    (groups, told) => {
      const [
        f = '',
        p = '',
        t = '',
        text = '',
        put = '',
        left = '',
        time = '',
        process = '',
        ,
        others = '0',
      ] = groups;
      const late = named(told, f, p, t);
      const older = answered(told, time, process);
      const newer = told.filter(
        (each) => isDone(each) && each.f === put && same(each.input, valueOf(text)),
      );
      const rest = told.filter((each) => each.f === f && each !== late && each.begin < late.end);
      return (
        same(late.output, valueOf(text)) &&
        same(older.input, valueOf(left)) &&
        newer.every((each) => each.begin > older.end) &&
        rest.length === Number(others === '' ? 0 : others) &&
        rest.every(
          (each) => each.type === 'ok' && each.output !== null && !same(each.output, older.input),
        )
      );
    },
  ],
  [
    'it holds one twice',
    `${NAMED} holds (.+?) twice, but (\\w+) of it had been asked for once only(?:, beside (one|\\d+) that failed ${REFUSED}${WHY})?`,
    (groups, told) => {
      const [f = '', p = '', t = '', text = '', put = '', beside = ''] = groups;
      const read = named(told, f, p, t);
      const value = valueOf(text);
      const isPut = (each: Told): boolean =>
        each.f === put && each.begin < read.end && same(each.input, value);
      const times = (read.output as readonly Json[]).filter((each) => same(each, value)).length;
      const failed = told.filter((each) => !isDone(each) && isPut(each)).length;
      const said = beside === '' ? 0 : beside === 'one' ? 1 : Number(beside);
      return (
        times > 1 &&
        failed === said &&
        told.filter((each) => isDone(each) && isPut(each)).length === 1
      );
    },
  ],
  [
    'it was lost',
    `${NAMED} does not hold (.+?), but (?:(\\w+) of it had been acknowledged|it had been read) ${AT}${GAP}`,
    (groups, told) => {
      const [
        f = '',
        p = '',
        t = '',
        text = '',
        put = '',
        time = '',
        process = '',
        gap = '',
        unit = '',
      ] = groups;
      const read = named(told, f, p, t);
      const before = answered(told, time, process);
      const value = valueOf(text);
      const was =
        put === '' ? holds(before.output, value) : before.f === put && same(before.input, value);
      return (
        was &&
        !holds(read.output, value) &&
        before.end < read.begin &&
        isGap(before, read, gap, unit)
      );
    },
  ],
  [
    'the sum is too small',
    `${NAMED} returned (-?\\d+), but (\\d+) additions? of (\\d+) in all had been acknowledged by then, the last ${AT}(?:, and it added (\\d+))?`,
    (groups, told) => {
      const [
        f = '',
        p = '',
        t = '',
        output = '',
        count = '',
        all = '',
        time = '',
        process = '',
        own = '',
      ] = groups;
      const it = named(told, f, p, t);
      const before = told.filter(
        (each) => isAcknowledged(each) && each.f !== 'read' && each.end < it.begin,
      );
      const last = answered(told, time, process);
      const its = f === 'read' ? 0 : Number(it.input);
      return (
        it.output === Number(output) &&
        before.length === Number(count) &&
        sum(before) === Number(all) &&
        before.every((each) => each.end <= last.end) &&
        its === Number(own) &&
        Number(output) < sum(before) + its
      );
    },
  ],
  [
    'the sum is too large',
    `${NAMED} returned (-?\\d+), but (?:nothing|no more than (\\d+)) had been asked for by then(?:, by (\\d+) additions?)?(?:, beside (one|\\d+) that failed ${REFUSED}${WHY})?`,
    (groups, told) => {
      const [f = '', p = '', t = '', output = '', most = '', count = '', beside = ''] = groups;
      const it = named(told, f, p, t);
      const begun = told.filter((each) => each.f !== 'read' && each.begin < it.end);
      const done = begun.filter((each) => isDone(each));
      const failed = begun.filter((each) => !isDone(each) && Number(each.input) > 0);
      const said = beside === '' ? 0 : beside === 'one' ? 1 : Number(beside);
      return (
        it.output === Number(output) &&
        sum(done) === Number(most) &&
        done.length === Number(count) &&
        failed.length === said &&
        Number(output) > Number(most)
      );
    },
  ],
  [
    'one sum for two',
    `${NAMED} returned (-?\\d+), and so did ${NAMED}: one of them did not count`,
    (groups, told) => {
      const [f1 = '', p1 = '', t1 = '', output = '', f2 = '', p2 = '', t2 = ''] = groups;
      const both = [named(told, f1, p1, t1), named(told, f2, p2, t2)];
      return both[0] !== both[1] && both.every((each) => each.output === Number(output));
    },
  ],
  [
    'a lock for two',
    `${NAMED} succeeded, and so did ${NAMED}, but (?:nobody had begun to release it|only (?:an? \\w+|\\w+) that failed had begun ${REFUSED})`,
    (groups, told) => {
      const [f1 = '', p1 = '', t1 = '', f2 = '', p2 = '', t2 = '', ...refused] = groups;
      const both = [named(told, f1, p1, t1), named(told, f2, p2, t2)];
      const until = Math.max(...both.map(({ end }) => end));
      const isMeant = (each: Told): boolean => each.f === 'release' && each.begin < until;
      const isSo = refused[1] === '' ? !told.some(isMeant) : isRefused(told, refused, isMeant);
      return (
        both.every(isAcknowledged) && isSo && !told.some((each) => isDone(each) && isMeant(each))
      );
    },
  ],
  [
    'released by nobody',
    `${NAMED} was acknowledged, but (?:nobody had begun to acquire it by then|only (?:an? \\w+|\\w+) that failed had begun by then ${REFUSED})`,
    (groups, told) => {
      const [f = '', p = '', t = '', ...refused] = groups;
      const it = named(told, f, p, t);
      const isMeant = (each: Told): boolean => each.f === 'acquire' && each.begin < it.end;
      const isSo = refused[1] === '' ? !told.some(isMeant) : isRefused(told, refused, isMeant);
      return isAcknowledged(it) && isSo && !told.some((each) => isDone(each) && isMeant(each));
    },
  ],
  [
    'acquired while it was held',
    `${NAMED} succeeded, but all that happened before had left the lock held(?: by process (\\d+))?.*?, and (?:nobody had begun to release it since|only (?:an? \\w+|\\w+) that failed had begun since ${REFUSED})`,
    (groups, told) => {
      const [f = '', p = '', t = '', owner = '', , refusedBy = '', refusedAt = ''] = groups;
      const it = named(told, f, p, t);
      const acquires = told.filter(
        (each) =>
          each.f === 'acquire' &&
          isDone(each) &&
          each !== it &&
          each.begin < it.end &&
          (owner === '' || each.process === Number(owner)),
      );
      // There was somebody who had it, and nobody gave it back since.
      const isSince = (since: Told): boolean => {
        const releases = told.filter(
          (each) => each.f === 'release' && each.begin > since.end && each.begin < it.end,
        );
        const isSo =
          refusedBy === '' || releases.some((each) => each.begin === millisecond(refusedAt));
        return isSo && !releases.some(isDone);
      };
      return isAcknowledged(it) && acquires.some(isSince);
    },
  ],
  [
    'a token for two',
    `${NAMED} returned token (\\d+), and so did ${NAMED}`,
    (groups, told) => {
      const [f1 = '', p1 = '', t1 = '', token = '', f2 = '', p2 = '', t2 = ''] = groups;
      const both = [named(told, f1, p1, t1), named(told, f2, p2, t2)];
      return both[0] !== both[1] && both.every((each) => each.output === Number(token));
    },
  ],
  [
    'an id for two',
    `${NAMED} returned (\\d+), and so did ${NAMED}`,
    (groups, told) => {
      const [f1 = '', p1 = '', t1 = '', id = '', f2 = '', p2 = '', t2 = ''] = groups;
      const both = [named(told, f1, p1, t1), named(told, f2, p2, t2)];
      return both[0] !== both[1] && both.every((each) => each.output === Number(id));
    },
  ],
  [
    'a token that did not grow',
    `${NAMED} returned token (\\d+), but (\\d+) had been given ${AT}${GAP}: tokens must grow`,
    (groups, told) => {
      const [
        f = '',
        p = '',
        t = '',
        token = '',
        before = '',
        time = '',
        process = '',
        gap = '',
        unit = '',
      ] = groups;
      const it = named(told, f, p, t);
      const other = answered(told, time, process);
      return (
        it.output === Number(token) &&
        other.output === Number(before) &&
        Number(before) > Number(token) &&
        other.end < it.begin &&
        isGap(other, it, gap, unit)
      );
    },
  ],
  [
    'no state for it',
    `${NAMED}: .+; ${LEFT}`,
    (groups, told) => {
      const [f = '', p = '', t = ''] = groups;
      return named(told, f, p, t).type === 'ok';
    },
  ],
  [
    'only a failed transaction had written it there',
    `${NAMED} found (.+?) in (.+?), which only (?:an? \\w+|\\w+) that (?:failed|was not applied|were not applied) had written ${REFUSED}${WHY}`,
    (groups, told) => {
      const [f = '', p = '', t = '', value = '', key = '', ...refused] = groups;
      const it = named(told, f, p, t);
      const has = (parts: Json, word: string): boolean =>
        holds(parts, [word, valueOf(key), valueOf(value)]);
      const isMeant = (each: Told): boolean => each.begin < it.end && has(each.input, 'write');
      const isWritten = told.some((each) => isDone(each) && isMeant(each));
      return has(it.output, 'read') && !isWritten && isRefused(told, refused, isMeant);
    },
  ],
  [
    'another total of accounts',
    `${NAMED} found (-?\\d+) in all accounts, but they hold (-?\\d+) together(?:, as was read ${AT})?`,
    (groups, told) => {
      const [f = '', p = '', t = '', all = '', expected = '', time = '', process = ''] = groups;
      const isKnown = time === '' || totalOf(answered(told, time, process)) === Number(expected);
      return totalOf(named(told, f, p, t)) === Number(all) && all !== expected && isKnown;
    },
  ],
  [
    'an account that is overdrawn',
    `${NAMED} found (-\\d+) in (.+?), which is overdrawn`,
    (groups, told) => {
      const [f = '', p = '', t = '', balance = '', account = ''] = groups;
      return balances(named(told, f, p, t)).get(accountOf(account)) === Number(balance);
    },
  ],
  [
    'an account that came or went',
    `${NAMED} (found an|did not find the) account (.+?), which was (?:not )?there (?:at first|${AT})`,
    (groups, told) => {
      const [f = '', p = '', t = '', verb = '', account = '', time = '', process = ''] = groups;
      const name = accountOf(account);
      const isFound = verb === 'found an';
      const isKnown = time === '' || balances(answered(told, time, process)).has(name) === !isFound;
      return balances(named(told, f, p, t)).has(name) === isFound && isKnown;
    },
  ],
  [
    'another total',
    `${NAMED} found .+, but (?:the \\d+ accounts hold \\d+ together: .*|no transaction would leave that there)`,
    (groups, told) => {
      const [f = '', p = '', t = ''] = groups;
      return named(told, f, p, t).type === 'ok';
    },
  ],
  [
    'no order',
    `(?:this operation${OF_KEY} fits nowhere|no order of these (\\d+) operations${OF_KEY} is legal): (.+)`,
    ([count = '', list = ''], told) => {
      const spans = [...list.matchAll(/ by process (\d+) \((\d+\.\d{3}) s to (\d+\.\d{3}) s\)/g)];
      const more = Number(/\), and (\d+) more/.exec(list)?.[1] ?? 0);
      const areSo = spans.every(([, process = '', begin = '', end = '']) => {
        const it = answered(told, end, process);
        return it.begin === millisecond(begin);
      });
      return areSo && spans.length + more === Number(count === '' ? 1 : count);
    },
  ],
];

const PATTERNS = FORMS.map(([name, pattern, check]) => ({
  name,
  pattern: new RegExp(`^${pattern}$`),
  check,
}));

/** Checks the nodes that a sentence names, and removes them from it. @throws if one is wrong */
function withoutNodes(sentence: string, told: readonly Told[]): string {
  const pattern = new RegExp(`(${BY}|${AT}) on (\\w+)(?: \\(served by (\\w+)\\))?`, 'g');
  return sentence.replaceAll(pattern, (_, ...groups: readonly (string | undefined)[]) => {
    const [mention = '', process, begin = '', end = '', endProcess = '', node, servedBy] = groups;
    const it =
      process === undefined
        ? answered(told, end, endProcess)
        : told.find((each) => each.begin === millisecond(begin));
    if (it?.node === node && (servedBy === undefined || it?.servedBy === servedBy)) return mention;
    throw new Error(`the node is wrong (${mention}): ${sentence}`);
  });
}

/**
 * Reads a sentence as people would, and looks at the events whether it is so. It shares nothing with what
 * makes the sentences.
 *
 * @param events - on the object in question; their times are whole milliseconds, and increase strictly
 * @throws where it is not so, or says something that has no form here
 */
export function claimed(sentence: string, events: readonly HistoryEvent[]): void {
  const told = toldBy(events);
  const bare = withoutNodes(sentence, told);
  for (const { name, pattern, check } of PATTERNS) {
    const found = pattern.exec(bare);
    if (found === null) continue;
    const groups = Array.from(found.slice(1), (group: string | undefined) => group ?? '');
    let why = 'it is not so';
    try {
      if (check(groups, told)) return;
    } catch (cause) {
      why = cause instanceof Error ? cause.message : String(cause);
    }
    throw new Error(`${why} (${name}): ${sentence}`);
  }
  throw new Error(`nobody knows what is said: ${sentence}`);
}

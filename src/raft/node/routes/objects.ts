import type { Command } from '../../kv/commands.ts';
import { BadRequest, type Method, methodNotAllowed } from '../bad-request.ts';
import {
  type ApiLimits,
  checkKeyLength,
  getField,
  parseInteger,
  parseUrlEncodedKey,
  parseString,
  parseTtlMs,
} from '../fields.ts';
import type { ReadableDataStructure } from '../../kv/state-machine.ts';
import { toCommandRequest, parseConsistency, type RouteHandler } from './call.ts';

/** The POST actions under `/NAME/:key`. The empty name stands for that path itself. */
type PostActionsByName = Readonly<Record<string, PostActionHandler>>;

/** Returns the command, or a function that builds it from the body. */
type PostActionHandler = (key: string, limits: ApiLimits) => Command | ((body: object) => Command);

/** `GET /set/:key`, `POST /set/:key` with `{"add":…}` or `{"remove":…}`. */
export const setRoute: RouteHandler = makeDataStructureRoute('set', {
  '': (key, limits) => (body) => {
    const isRemoved = getField(body, 'add') === undefined;
    return isRemoved
      ? { type: 'set-remove', key, element: parseString(body, 'remove', limits) }
      : { type: 'set-add', key, element: parseString(body, 'add', limits) };
  },
});

/** `GET /queue/:key` for its length, `POST /queue/:key/enqueue` with `{"value":…}`, `…/dequeue`. */
export const queueRoute: RouteHandler = makeDataStructureRoute('queue', {
  enqueue: (key, limits) => (body) => {
    return { type: 'enqueue', key, element: parseString(body, 'value', limits) };
  },
  dequeue: (key) => ({ type: 'dequeue', key }),
});

/**
 * `GET /lock/:key`, `POST /lock/:key/acquire` with `{"ttlMs","owner"}`, `…/renew` with
 * `{"token","ttlMs"}`, `…/release` with `{"token"}`.
 */
export const lockRoute: RouteHandler = makeDataStructureRoute('lock', {
  acquire: (key, limits) => (body) => {
    const owner = getField(body, 'owner') === undefined ? '' : parseString(body, 'owner', limits);
    checkKeyLength(owner, 'owner', limits);
    return { type: 'acquire', key, owner, ttlMs: parseTtlMs(body) };
  },
  renew: (key) => (body) => {
    const token = parseInteger(body, 'token', 0);
    return { type: 'renew', key, token, ttlMs: parseTtlMs(body) };
  },
  release: (key) => (body) => ({ type: 'release', key, token: parseInteger(body, 'token', 0) }),
});

function makeDataStructureRoute(
  of: ReadableDataStructure,
  changes: PostActionsByName,
): RouteHandler {
  return (call) => {
    const { rest, options, method } = call;
    const slash = rest.indexOf('/');
    const encoded = slash < 0 ? rest : rest.slice(0, slash);
    const name = slash < 0 ? '' : rest.slice(slash + 1);
    const change = Object.hasOwn(changes, name) ? changes[name] : undefined;
    if (encoded === '' || (name !== '' && change === undefined)) {
      const paths = Object.keys(changes).filter((each) => each !== '');
      const more = paths.map((each) => `, /${of}/:key/${each}`).join('');
      throw new BadRequest(404, `unknown path; expected /${of}/:key${more}`);
    }
    const key = parseUrlEncodedKey(encoded, options.limits);
    if (method === 'GET' && name === '') {
      return { type: 'read', of, key, consistency: parseConsistency(call) };
    }
    if (method !== 'POST' || change === undefined) {
      const posted: readonly Method[] = change === undefined ? [] : ['POST'];
      throw methodNotAllowed(method, name === '' ? ['GET', ...posted] : posted);
    }
    const made = change(key, options.limits);
    return typeof made === 'function'
      ? (body) => toCommandRequest(call, made(body))
      : toCommandRequest(call, made);
  };
}

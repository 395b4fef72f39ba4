import { TXN_OPERATIONS_MAX } from '../../kv/limits.ts';
import type { TransactionCondition, Operation } from '../../kv/transaction.ts';
import { BadRequest, methodNotAllowed } from '../bad-request.ts';
import {
  type ApiLimits,
  getField,
  parseInteger,
  parseKeyField,
  parseString,
  parseNullableStringField,
} from '../fields.ts';
import { toCommandRequest, type RouteHandler } from './call.ts';

/**
 * `POST /txn` with `{"compares":[{"key","is":"=" or "!=","value"}…],"success":[…],"failure":[…]}`;
 * operations are `{"type":"get","key"}`, `put` and `append` with `value`, `delete`, `incr` with `by`.
 */
export const transactionRoute: RouteHandler = (call) => {
  if (call.rest !== '') throw new BadRequest(404, 'unknown path; expected /txn');
  if (call.method !== 'POST') throw methodNotAllowed(call.method, ['POST']);
  const { limits } = call.options;
  return (body) =>
    toCommandRequest(call, {
      type: 'txn',
      compares: parseObjectList(body, 'compares').map((each) => parseCondition(each, limits)),
      success: parseObjectList(body, 'success').map((each) => parseOperation(each, limits)),
      failure: parseObjectList(body, 'failure').map((each) => parseOperation(each, limits)),
    });
};

/** Returns a field that is a list of objects, or an empty list if it is absent. */
function parseObjectList(body: object, name: string): readonly object[] {
  const list = getField(body, name);
  if (list === undefined) return [];
  if (!Array.isArray(list)) throw new BadRequest(400, `${name} must be a list`);
  if (list.length > TXN_OPERATIONS_MAX) {
    throw new BadRequest(413, `${name} has more than ${TXN_OPERATIONS_MAX} elements`);
  }
  return list.map((each: unknown): object => {
    if (typeof each === 'object' && each !== null) return each;
    throw new BadRequest(400, `${name} must be a list of objects`);
  });
}

function parseCondition(each: object, limits: ApiLimits): TransactionCondition {
  const is = getField(each, 'is');
  if (is !== '=' && is !== '!=') throw new BadRequest(400, 'the field "is" must be = or !=');
  return {
    key: parseKeyField(each, 'key', limits),
    is,
    value: parseNullableStringField(each, 'value', limits),
  };
}

function parseOperation(each: object, limits: ApiLimits): Operation {
  const type = getField(each, 'type');
  const key = parseKeyField(each, 'key', limits);
  switch (type) {
    case 'get':
    case 'delete':
      return { type, key };
    case 'put':
    case 'append':
      return { type, key, value: parseString(each, 'value', limits) };
    case 'incr':
      return { type, key, by: parseInteger(each, 'by') };
    default:
      throw new BadRequest(400, 'type must be get, put, delete, incr or append');
  }
}

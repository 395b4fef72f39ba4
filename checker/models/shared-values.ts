type Members = Record<string, unknown>;

/**
 * Calls user code with a value of the history. Operations share their equal values, so a change such
 * as `input.sort()` would alter other operations. It is undone, and the call is repeated with a copy.
 */
export function callWithSharedValue<V, R>(value: V, call: (value: V) => R): R {
  if (typeof value !== 'object' || value === null) return call(value);
  const saved: Members[] = [];
  saveObjects(value, saved);
  let wasChanged = false;
  let result: R;
  try {
    result = call(value);
  } finally {
    for (let i = 0; i < saved.length; i += 2)
      if (restoreObject(saved[i] as Members, saved[i + 1] as Members)) wasChanged = true;
  }
  return wasChanged ? call(JSON.parse(JSON.stringify(value)) as V) : result;
}

/** Appends each object, followed by a shallow copy of it. */
function saveObjects(value: unknown, saved: object[]): void {
  if (typeof value !== 'object' || value === null) return;
  if (Array.isArray(value)) {
    saved.push(value, value.slice());
    for (const element of value) saveObjects(element, saved);
  } else {
    saved.push(value, { ...value });
    for (const name in value) saveObjects((value as Members)[name], saved);
  }
}

/** Returns whether the object had changed. */
function restoreObject(object: Members, copy: Members): boolean {
  if (Array.isArray(object) && Array.isArray(copy)) {
    if (object.length === copy.length && copy.every((one, i) => one === object[i])) return false;
    object.length = 0;
  } else {
    let isSame = true;
    for (const name in object) isSame &&= object[name] === copy[name];
    for (const name in copy) isSame &&= object[name] === copy[name];
    if (isSame) return false;
    for (const name in object) Reflect.deleteProperty(object, name);
  }
  Object.defineProperties(object, Object.getOwnPropertyDescriptors(copy));
  return true;
}

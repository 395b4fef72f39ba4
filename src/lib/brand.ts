declare const brand: unique symbol;

/** A nominal type over a primitive, so that mixing up two brands is a compile error. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name };

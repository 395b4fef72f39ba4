/** A shorter text occurs by chance, and its replacement would garble a message. */
const SECRET_LENGTH_MIN = 4;

/** The secrets that this process has passed to a user's code, longest first. */
let secrets: readonly string[] = [];

export function registerSecret(secret: string): void {
  if (secret.length < SECRET_LENGTH_MIN || secrets.includes(secret)) return;
  secrets = [...secrets, secret].toSorted((a, b) => b.length - a.length);
}

/** Replaces every registered secret. Call it before a text is truncated, which could leave a part of one. */
export function hideSecrets(text: string): string {
  return secrets.reduce((hidden, secret) => hidden.replaceAll(secret, '***'), text);
}

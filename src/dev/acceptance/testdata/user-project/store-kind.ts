export enum Kind {
  Read = 'read',
  Write = 'write',
}

import { Client } from 'pg';

const db = new Client(process.env.DATABASE_URL);
await db.connect();
await db.query(`CREATE TABLE ${process.argv[2]} (id int)`);
await db.end();

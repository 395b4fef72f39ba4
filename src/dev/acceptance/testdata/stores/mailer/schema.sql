CREATE TABLE mails (id int, subject text DEFAULT 'a; b');
CREATE UNIQUE INDEX CONCURRENTLY ON mails (id);
VACUUM mails;

/** The database connection that the store needs. `PoolClient` of `pg` implements it. */
export interface PostgresConnection {
  query(
    text: string,
    values?: unknown[],
  ): Promise<{ readonly rowCount: number | null; readonly rows: readonly unknown[] }>;
  release(destroy?: boolean): void;
  on(event: "error", listener: (error: Error) => void): unknown;
  removeListener(event: "error", listener: (error: Error) => void): unknown;
}

/** The connection pool that the store needs. `Pool` of `pg` 8.21 or later implements it. */
export interface PostgresPool {
  connect(): Promise<PostgresConnection>;
  on(event: "acquire", listener: (connection: PostgresConnection) => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
}

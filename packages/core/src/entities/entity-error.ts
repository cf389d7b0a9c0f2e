/** Pipit's refusal to send an entity. Unlike the exception of a getter or a `toJSON`, its message quotes no value. */
export class EntityError extends TypeError {}

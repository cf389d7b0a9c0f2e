/** How the message of a `data_loss` begins if a `once` call has run, and only its stored reply is unusable. */
export const callHasRun = "The call has run";

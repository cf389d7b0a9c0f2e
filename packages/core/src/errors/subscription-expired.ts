/** The message with which a server ends an expired subscription. Clients recognize it, so it must not change. */
export const subscriptionExpired = "The subscription must be authenticated again";

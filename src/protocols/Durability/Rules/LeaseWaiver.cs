namespace Hexad.Durability;

/// <summary>
/// The statement that neither this term nor an earlier one will answer another read from a lease. It stays true, so it may be late or
/// repeated, and it needs no disk: a primary that restarts needs a new term.
/// </summary>
internal readonly record struct LeaseWaiver(Term Term);

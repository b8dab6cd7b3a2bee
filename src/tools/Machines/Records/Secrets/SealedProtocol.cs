// The requests that rest on the machines' own keys. They need neither the certificate authority nor, once pinned, the service key.
//
//   KEY caller's-key              ─▶ the machine's key, and how it knows the caller's
//   INTRODUCE pin proof           ─▶ its own pin and proof
//   SEALED caller's-key message   ─▶ a message with "+" and the reply, or "-" and an error

namespace Hexad.Machines;

/// <summary>The names in the requests of a <see cref="LedgerExchange"/>, and in their replies.</summary>
internal static class SealedProtocol
{
    public const string Key = "KEY", Introduce = "INTRODUCE", Sealed = "SEALED";

    /// <summary>The requests within a sealed message.</summary>
    public const string Merge = "MERGE", Apply = "APPLY", Users = "USERS";

    public const string Success = "+", Failure = "-";
}

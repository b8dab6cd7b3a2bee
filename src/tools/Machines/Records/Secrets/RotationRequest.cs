using System;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The rounds that one command performs for each of its secrets. Records store these names.</summary>
internal enum RotationRounds
{
    /// <summary>Those of a later release.</summary>
    Unknown,

    /// <summary>Round 1.</summary>
    Offer,

    /// <summary>Rounds 1 and 2.</summary>
    Switch,

    /// <summary>Rounds 1 and 2 with a new value, in place of a rotation that has begun.</summary>
    SwitchAnew,

    /// <summary>The rest of a rotation that has begun.</summary>
    Finish,

    All,
}

/// <summary>
/// The arguments of a rotation. They have no secret, and no digest of one that can be guessed. The versions in the ledger show how far
/// it has come, since each has the <see cref="Number"/> of the rotation that has written it.
/// </summary>
/// <param name="Names">The secrets, in the order of their replacement.</param>
/// <param name="Rounds">What is done with each.</param>
/// <param name="Claim">The claim of the command. All later versions are younger than this request.</param>
/// <param name="GenerationHash">Stands for the generation of the ledger, which a theft ends.</param>
/// <param name="Operator">The user who has typed the command, for the audit log.</param>
internal sealed record RotationRequest(string[] Names, RotationRounds Rounds, SecretVersion Claim, string GenerationHash, string Operator)
{
    /// <summary>A later command has a greater one.</summary>
    public int Number => (int)(Claim.Claim & int.MaxValue);

    public static string[] NamesIn(Operation operation) => operation["secrets"]?.Split(' ') ?? [];

    public static RotationRequest In(Operation operation) => new(
        NamesIn(operation),
        Enum.TryParse(operation["rounds"], out RotationRounds rounds) ? rounds : RotationRounds.Unknown,
        SecretVersion.Parse(operation["claim"] ?? ""),
        operation["generation"] ?? "",
        operation["operator"] ?? "");

    public Operation StoredIn(Operation operation) => operation.With(
        ("secrets", string.Join(' ', Names)), ("rounds", $"{Rounds}"), ("claim", $"{Claim}"),
        ("generation", GenerationHash), ("operator", Operator));

    /// <summary>The entry of a secret if this rotation has written it last; otherwise null.</summary>
    public SecretEntry? OwnEntry(Ledger ledger, string name) =>
        ledger.Find(name) is { } entry && entry.Version.IsAfter(Claim) && entry.Version.Rotation == Number ? entry : null;

    /// <summary>Whether a later command has changed one of its secrets, or has reported a theft.</summary>
    public bool IsSupersededIn(Ledger ledger) => Ledger.Hash(ledger.Generation) != GenerationHash
        || Names.Append(TheftMark.Name).Any(name => ledger.Find(name) is { } entry && IsOfLaterCommand(entry.Version));

    // A finish is for the values that its command has checked, so a later round of an earlier command ends it too.
    private bool IsOfLaterCommand(SecretVersion version) => version.IsAfter(Claim)
        && (version.Rotation == 0 || (Rounds == RotationRounds.Finish ? version.Rotation != Number : version.Rotation > Number));
}

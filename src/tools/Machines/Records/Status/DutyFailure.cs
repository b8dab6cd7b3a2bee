namespace Hexad.Machines;

/// <summary>Which duty of a service is meant. It is no enum, since a machine with a later release may name further ones.</summary>
internal readonly record struct DutyKind(string Name)
{
    public static readonly DutyKind Backup = new("backup");
}

/// <summary>Why the last run of a duty has failed. Services send it as <c>NAME: REASON</c>.</summary>
internal sealed record DutyFailure(DutyKind Duty, string Reason)
{
    private const string Separator = ": ";

    public static DutyFailure Parse(string text) =>
        text.Split(Separator, 2) is [var name, var reason] ? new(new DutyKind(name), reason) : new(new DutyKind(text), "");

    public override string ToString() => $"{Duty.Name}{Separator}{Reason}";
}

using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Machines;

/// <summary>What the operator has agreed to. It is an argument of the operation, and a <see cref="PendingCatchUp"/> before that.</summary>
/// <param name="Kind">A recovery or a promotion.</param>
/// <param name="Copy">The slots that are behind, with the position of the oldest.</param>
/// <param name="Sources">Those that continue its history, the newest first. That has the keys, and any may have the newest users.</param>
/// <param name="Stamp">The end of the newest.</param>
internal sealed record CatchUpOrder(OperationKind Kind, CopyPosition Copy, IReadOnlyList<DataSource> Sources, long Stamp)
{
    /// <summary>The argument with a digest of the users at the start of the work. It is removed when they have caught up.</summary>
    public const string UsersDigestName = "users-digest";

    private const string Argument = "order", SourcePrefix = "source.";

    /// <summary>The cluster has all changes of users up to this time.</summary>
    public long UsersUnixMs { get; init; }

    public DataSource Newest => Sources[0];

    public string Verb => Kind == OperationKind.Promotion ? MachineVerbs.Promote : MachineVerbs.Recover;

    public static CatchUpOrder In(Operation operation) => Parse(operation[Argument] ?? "");

    public static CatchUpOrder Parse(string text)
    {
        var fields = new EntryFields(text);
        DataSource[] sources =
            [.. fields.Under(SourcePrefix).OrderBy(static it => CNumber.Integer(it.Key)).Select(static it => DataSource.Parse(it.Value))];
        if (sources is [] || SlotSet.Parse(fields["slots"] ?? "", ',') is not { } slots) throw Damage();
        var copy = new CopyPosition(slots, Number("era"), Number("complete"), Number("written"));
        return new(fields.Choice<OperationKind>("kind"), copy, sources, Number("stamp")) { UsersUnixMs = Number("users") };

        long Number(string name) => fields.Number(name) ?? throw Damage();

        static MachineException Damage() => new("The order of a catch-up is damaged.");
    }

    public Operation StoreIn(Operation operation) => operation.With((Argument, Encode()));

    public string Encode() => EntryFields.Encode(
    [
        ("kind", Kind), ("slots", Copy.Slots.Describe(',')), ("era", Copy.Era), ("complete", Copy.Complete), ("written", Copy.Written),
        ("stamp", Stamp), ("users", UsersUnixMs),
        .. Sources.Select(static (source, index) => ($"{SourcePrefix}{index}", (object?)source.Encode())),
    ]);

    /// <summary>What is left when clients may have written to the older data.</summary>
    public string LateAdvice(CommandText commands)
    {
        const string Users = "Repeat any recent revocation of a user or password.";
        if (Newest.Kind == SourceKind.Region)
            return $"Before {Newest.Name} gets a new copy, save its data there with 'hexad export FILE.rdb'. {Users}";
        string place = Kind == OperationKind.Promotion || !Newest.IsBucket ? $" {Invocation.Word(Newest.Name)}" : "";
        string slots = Copy.Slots.Count < Layout.SlotCount ? $" --only-slots {Copy.Slots.Describe(',')}" : "";
        return $"{Users} To add the newer keys, and list those that differ: "
            + commands.MachineFrame.Around($"restore{place} --until {KeyLoss.EndOf}{Stamp + 1}-0{slots} --merge");
    }
}

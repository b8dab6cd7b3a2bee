using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary><c>hexad rotate --stolen</c> gets the <see cref="AccessList"/> confirmed, and runs the <see cref="Lockout"/>.</summary>
internal sealed class TheftCommand(CommandLine line)
{
    private const string Stolen = "--stolen", Strike = "--strike", Confirm = "--confirm";

    public static readonly Flag[] Flags =
    [
        new(Stolen, "ADDRESS,...|none", "After a theft: locks these machines out, and replaces all secrets at once")
        {
            IsRepeatable = true,
        },
        new(Strike, "ENTRY", "Revokes this entry of the list that --stolen shows; can be repeated") { IsRepeatable = true },
        new(Confirm, "CODE", "Accepts the list with this code, and asks no question"),
    ];

    private readonly MachineDirectory _machine = line.Machine;
    private readonly List<string> _struck = [.. line.Values(Strike)];
    private readonly string[] _stolen =
        [.. line.Values(Stolen).SelectMany(static it => it.Split(',')).Except([TheftMark.None]).Select(it => AddressOf(it, line))];

    private string StolenText => string.Join(',', _stolen.DefaultIfEmpty(TheftMark.None));

    public static bool IsMeant(CommandLine line) => Flags.Any(flag => line.Has(flag.Name));

    public int Run()
    {
        RequireValidCall();
        line.Print("This interrupts all applications, until they have the new password and the new ca.crt. Both are named at the end.");
        line.ShowProgress("Examining the cluster");
        AccessList shown = line.Value(Confirm) is { } code ? Recall(code) : Ask();
        AccessList confirmed = shown.Without(_struck);
        var lockout = new Lockout(line, shown, confirmed, _stolen);
        line.ShowProgress("Replacing all secrets");
        lockout.RequireMachines();
        AuditLog.Write(_machine, $"rotation after the theft of {StolenText} begun{string.Concat(_struck.Select(it => $", without {it}"))}");
        try
        {
            lockout.Run();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            throw new MachineException($"{e.Message}\nThe stolen secrets may still give access. Fix that, and run: {Accepting(shown)}");
        }

        AuditLog.Write(_machine, $"rotation after the theft of {StolenText} finished");
        AccessList.Delete(_machine);
        line.Print($"\nAll secrets of the machines are new, and all earlier connections have ended.\n{ClientAccess.Report(line)}");
        line.Print("\nOnly you can do the rest:");
        string[] tasks = [.. new RemainingTasks(line, shown, confirmed).All()];
        foreach (string task in tasks) line.Print($"- {task}");
        line.Report.Warnings.AddRange(tasks);
        return 0;
    }

    private static string AddressOf(string text, CommandLine line) => new MachineIdentity(line.Machine).AddressOf(text)
        ?? throw MachineException.Usage($"{Stolen} needs the IP address of a machine, or '{TheftMark.None}'.");

    private static MachineException Unconfirmed(string message) => new(message, ErrorCode.NotConfirmed);

    private void RequireValidCall()
    {
        if (!line.Has(Stolen)) throw MachineException.Usage($"{Strike} and {Confirm} need {Stolen}.");
        if (line.Argument is not null || RotateCommand.Command.Flags.Except([.. Flags, VerbRun.Json]).Any(flag => line.Has(flag.Name)))
            throw MachineException.Usage($"{Stolen} replaces all secrets, and goes only with {Strike} and {Confirm}.");
        if (_stolen.Contains(_machine.Settings.Address)) throw new MachineException("Run this on a machine that has not been stolen.");
        DamagedSecrets.RequireNone(_machine);
        if (SetupState.Of(_machine) is { Phase: not SetupPhase.Member } state) throw new MachineException(state.Text);
    }

    // The saved list counts, so later changes with the stolen secrets can neither add to it nor hold the command up.
    private AccessList Recall(string code)
    {
        AccessList list = AccessList.Load(_machine) is { } saved && CodeOf(saved) == code ? saved : Observe();
        if (CodeOf(list) != code)
        {
            Show(list);
            throw Unconfirmed($"That code is of another list. If this one is right, run: {Accepting(list)}");
        }

        RequireStrikable(list);
        return list;
    }

    private AccessList Ask()
    {
        AccessList list = Observe();
        Show(list);
        RequireStrikable(list);
        if (!line.Console.IsInteractive)
            throw Unconfirmed($"Nothing was changed. Add {Strike} ENTRY for each that is not yours, and run: {Accepting(list)}");
        while (true)
        {
            string answer = Consent.Ask(line, "Type an entry to revoke it, 'yes' to accept the rest, or 'no': ") ?? "no";
            if (answer == "yes") return list;
            if (answer == "no") throw Unconfirmed("Nothing was changed.");
            string? refusal = WhyNotStrikable(list, answer);
            if (refusal is null) _struck.Add(answer);
            line.Print(refusal ?? $"{answer} will be revoked.");
        }
    }

    private AccessList Observe()
    {
        var observation = new AccessObserver(_machine, _stolen);
        AccessList list = observation.Take();
        // After a typing error, the stolen machine would get the new secrets.
        if (_stolen.Except(observation.KnownAddresses).FirstOrDefault() is { } unknown)
            throw new MachineException(
                $"No region knows a machine {unknown}. If it has been removed already, use {Stolen} {TheftMark.None}.");
        if (list.ValueOf(AccessKind.Machine, _machine.Settings.Address) is null)
            throw new MachineException("This machine is no member, or has been declared lost. Run this on another.");
        list.Save(_machine);
        return list;
    }

    private void Show(AccessList list)
    {
        AccessList kept = list.Without(_struck);
        line.Print("Any entry may have been added or changed with the stolen secrets. What you confirm stays. All other machines and "
            + $"nodes are shut out.\n\n{kept.Describe()}");
        foreach (AccessEntry entry in kept.Entries)
            line.Report.Add("access", ("region", entry.Region), ("entry", entry.Label), ("description", entry.EscapedDescription));
        line.Report.Add("confirmation", ("code", CodeOf(list)));
    }

    // A list that was made for another theft may have the stolen machine.
    private string CodeOf(AccessList list) => AccessList.Digest($"{StolenText} {list.Code}");

    private string Accepting(AccessList list)
    {
        IEnumerable<string> struck = _struck.Where(label => WhyNotStrikable(list, label) is null).Select(static it => $" {Strike} {it}");
        return line.Typed($"rotate {Stolen} {StolenText} {Confirm} {CodeOf(list)}{string.Concat(struck)}");
    }

    private void RequireStrikable(AccessList list)
    {
        foreach (string label in _struck)
            if (WhyNotStrikable(list, label) is { } refusal) throw new MachineException(refusal);
    }

    private string? WhyNotStrikable(AccessList list, string label) => list.Entries.FirstOrDefault(entry => entry.Label == label) switch
    {
        null => $"The list has no entry '{label}'.",
        { Kind: AccessKind.Region } region when region.Region == _machine.Settings.Cluster => "This region cannot revoke itself.",
        { Kind: AccessKind.Machine } listed when listed.Name == _machine.Settings.Address => "This machine cannot revoke itself.",
        { Kind: AccessKind.Secret, Name: BackupTarget.KeySecret } => "Older backups need that key. New ones get another.",
        _ => null,
    };
}

using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What the verbs of <c>hexad service</c> make of the <see cref="StopCheck"/>. A signal stops the service without it.</summary>
internal sealed class StopCommands(CommandLine line)
{
    public static readonly Flag Yes = new("--yes", "", "Stops without asking, even if the cluster needs this machine");

    private const string NoStart = "This machine would not start again.";

    private MachineDirectory Machine => line.Machine;

    /// <summary>Returns the exit code: 0 if the machine may restart now.</summary>
    public int Check()
    {
        var check = StopCheck.Of(Machine, line.Commands);
        line.Report.Findings = [.. FindingsOf(check)];
        string[] objections = [.. Objections(check)];
        foreach (string text in check.Disturbed.Select(DisturbanceOf)) line.Print($"Note: {text}");
        string outlook = StopCheck.IsOnlyMachine(Machine) ? "clients wait while the only machine is down"
            : "the cluster can do without this machine";
        foreach (string text in objections.DefaultIfEmpty($"OK: {outlook}, and it can start again.")) line.Print(text);
        return objections.Length == 0 ? 0 : 1;
    }

    public void Stop() => StopAfter(() => Confirm(StopCheck.Of(Machine, line.Commands)));

    /// <summary>For a command that is about to change what the machine starts with, and has checked that itself.</summary>
    public void StopForChange() => StopAfter(() =>
    {
        if (OwnAddress.IsPresent(Machine.Settings.Address)) Confirm(StopCheck.Of(Machine, line.Commands) with { Obstacles = [] });
    });

    /// <summary>Throws while the machine still serves, if it would not start again.</summary>
    public void Restart()
    {
        if (ContainerFolder.EndsWithService(Machine))
        {
            OwnAddress.Require(Machine, line.Commands);
            RestartWithSecrets(static () => { }, isCutOff: false);
            return;
        }

        StopAfter(() => ConfirmRestart(StopCheck.Of(Machine, line.Commands)));
        line.ShowProgress(ServiceControl.Starting);
        CheckFiles();
        new ServiceControl(Machine).Start();
    }

    /// <summary>Changes files while no duties run, and restarts the nodes. A service in the foreground stays the same process.</summary>
    /// <param name="change">Writes the secrets.</param>
    /// <param name="isCutOff">Whether the other nodes refuse those of this machine, which then only seem to be the last.</param>
    public void RestartWithSecrets(Action change, bool isCutOff)
    {
        var control = new ServiceControl(Machine);
        if (ServiceLock.IsRunning(Machine) && !control.UsesSystemd && !ServiceUser.IsNeededFor(Machine))
        {
            using IDisposable? intent = StopIntent.Declare(Machine);
            Ask();
            new DutyPause(Machine).Run(change);
        }
        else
        {
            StopAfter(Ask);
            change();
        }

        line.ShowProgress(ServiceControl.Starting);
        control.Start();
        control.AwaitMembership(line.Print, line.Console.Progress);

        void Ask()
        {
            var check = StopCheck.Of(Machine, line.Commands);
            ConfirmRestart(isCutOff ? check with { WhyNeeded = null } : check);
        }
    }

    /// <summary>The service checks its files too, but only its log would tell.</summary>
    public void CheckFiles()
    {
        if (ServiceLock.IsRunning(Machine) || Retirement.HasRetired(Machine) || MachineMigration.IsDue(Machine)) return;
        var check = new ConfigCheck(Machine);
        check.RequireAnyNode();
        foreach (string text in check.Faults.Concat(ConfigStart.Changes(check))) line.Print(text);
    }

    public void NameIgnoredEdits()
    {
        Finding[] findings = [.. EditFindings.Of(Machine, line.Commands)];
        // A machine that was taken out while it was off learns that soon after its start, and gives its files up.
        if (Retirement.HasRetired(Machine)) throw new MachineException(Retirement.Explanation(Machine));
        foreach (Finding found in findings) line.Print($"{found.Problem} {found.Reason} {found.Remedy}");
    }

    /// <summary>A start succeeds if the service runs. <see cref="NameIgnoredEdits"/> has named the error.</summary>
    public void WarnOfUnusableFiles()
    {
        if (new ConfigCheck(Machine).Faults.Count == 0) return;
        line.Warn("The service runs, but no node can start with a file that has an error. Correct it, and run this command again.");
    }

    private static IEnumerable<string> Objections(StopCheck check) =>
        check.Obstacles.Select(static obstacle => $"{NoStart} {obstacle}").Prepend(check.WhyNeeded)
            .Append(check.Outdated is { } found ? $"{found.Problem} {found.Reason} {found.Remedy}" : null).OfType<string>();

    private static string DisturbanceOf(OperationStatus status) => $"{status.Warning} A stop can interrupt it.";

    private IEnumerable<Finding> FindingsOf(StopCheck check)
    {
        string address = Machine.Settings.Address;
        if (check.WhyNeeded is { } reason)
            yield return Finding.Risk(FindingCode.MachineNeeded, address, "The cluster may need this machine.", reason, "");
        foreach (string obstacle in check.Obstacles)
            yield return Finding.Risk(FindingCode.CannotRestart, address, NoStart, obstacle, "");
        if (check.Outdated is { } outdated) yield return outdated;
        foreach (OperationStatus status in check.Disturbed)
            yield return Finding.Note(FindingCode.OperationRunning, status.Operation.Id, DisturbanceOf(status), "", "");
    }

    private void StopAfter(Action confirm)
    {
        using IDisposable? intent = StopIntent.Declare(Machine);
        if (ServiceLock.IsRunning(Machine)) confirm();
        line.ShowProgress("Stopping the service");
        new ServiceControl(Machine).Stop();
    }

    private void ConfirmRestart(StopCheck check)
    {
        if (check.Obstacles.Count > 0 || check.Outdated is not null)
            throw new MachineException($"{string.Join('\n', Objections(check))}\nNothing was stopped.");
        Confirm(check);
    }

    private void Confirm(StopCheck check)
    {
        Consent.Require(line,
        [
            .. Objections(check).Select(objection => line.Outage(LossCode.MachineNeeded, objection)),
            .. check.Disturbed.Select(status => line.Outage(LossCode.OperationDisturbed, DisturbanceOf(status))),
        ]);
    }
}

using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>What only the operator can do after a <see cref="Lockout"/>.</summary>
/// <param name="line">The command.</param>
/// <param name="shown">The whole list.</param>
/// <param name="confirmed">What the operator has not struck.</param>
internal sealed class RemainingTasks(CommandLine line, AccessList shown, AccessList confirmed)
{
    public IEnumerable<string> All()
    {
        yield return "Give all applications this password and ca.crt. Take the machines that are shut out off your load balancers.";
        string[] users = [.. confirmed.Of(AccessKind.Password).Where(HasUser).Select(static it => it.Label.Split(':', 2)[1])
            .Select(static name => name[..name.LastIndexOf('/')]).Distinct()];
        if (users.Length > 0)
        {
            yield return $"Give these users new passwords with '{line.Typed($"add-user NAME {UserCommand.NewPassword}")}', since the "
                + $"stolen disk has their hashes: {string.Join(' ', users)}";
        }

        if (line.Machine.Certificates.Own.IsInUse)
        {
            yield return "The stolen disk has a key of your own certificates, and can pose as that machine. Revoke them, and get new ones "
                + $"('{line.Typed("certificate --help")}'). If the nodes use them too, replace your CA, and run this command again.";
        }

        if (ContainerSettings.Of(line.Machine) is { SecretsFolder: [_, ..] folder })
        {
            yield return $"The join key is revoked. Put this password and a new join key into the secrets of {folder}, and run "
                + $"'{line.Typed("rotate join-key")}'. Until then, no container with an empty volume can join.";
        }

        if (SourceSecrets.NamesOn(line.Machine).Any())
            yield return $"The stolen disk has the password of an import's source. Change it, and run '{line.Typed("import URL")}' again.";

        foreach (AccessEntry region in confirmed.RegionEntries)
        {
            string name = QuotedText.Escape(LosslessUtf8.GetBytes(region.Value));
            string place = region.Region == line.Machine.Settings.Cluster ? "" : $"In the region {name}: ";
            foreach (string task in TasksIn(new ConfirmedRegion(line.Machine, confirmed.In(region.Region)))) yield return place + task;
        }
    }

    private bool HasUser(AccessEntry password) =>
        confirmed.ValueOf(AccessKind.User, password.Name[..password.Name.LastIndexOf('/')]) is not null;

    private IEnumerable<string> TasksIn(ConfirmedRegion region)
    {
        foreach (string address in region.Machines.Where(static it => it.Key.Length == 0).Select(static it => it.Service.Host))
        {
            yield return $"{address} has not answered, and still accepts the old secrets. To take it back, "
                + $"{PeerRefusal.Advice(address, line.Commands)}";
        }

        if (region.Machines.Length < ClusterGoal.FewestMachines)
        {
            yield return "Let another machine join, with a new 'hexad token' and an empty directory. Until then, one more failure can stop "
                + "the cluster.";
        }

        if (BackupAssignment.Parse(region.List.Of(AccessKind.Backup).FirstOrDefault()?.Value) is { IsBucket: false } backup
            && !region.HasMachine(backup.Machine))
            yield return $"The backup was on a machine that is shut out. Begin another: hexad backup {Invocation.Word(backup.Target)}";
        if (region.List.ValueOf(AccessKind.Secret, BackupTarget.KeySecret) is not null)
        {
            yield return $"Copy secrets/{BackupTarget.KeySecret} to a safe place again. It has a new key, and the old ones. "
                + "Then try your copy: hexad backup --check --key-file FILE";
        }

        if (shown.In(region.Id).ValueOf(AccessKind.Secret, BackupTarget.LoginSecret) is not null)
        {
            yield return "Revoke the bucket's credentials, and run 'hexad backup' with new ones. Until then, the stolen ones can read "
                + "older backups, and delete all.";
        }
    }
}

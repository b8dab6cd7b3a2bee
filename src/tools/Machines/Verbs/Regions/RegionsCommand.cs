using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad regions</c> lists, names and forgets regions, and chooses whether their users follow the source.</summary>
internal sealed class RegionsCommand(CommandLine line, NodeSession node)
{
    private const int MaxNameLength = 40;

    public static readonly MachineCommand Command = new("regions", "", "Lists this cluster's regions: the source and its standbys.",
        [
            new("--name", "NAME", "Names this region"),
            new("--users", "follow|separate", "Whether later changes of users reach the standbys (default of new ones: follow)"),
            new("--forget", "NAME", "Leaves that region out from now on, since it is gone for good"),
            new("--yes", "", "Forgets it although it answers, or is the source of this standby"), VerbRun.Json,
        ], Run)
    { Example = "--name east" };

    private readonly RegionObservation _observation = new(line.Machine, node);

    private static int Run(CommandLine line)
    {
        string[] changes = [.. line.Values("--name"), .. line.Values("--users"), .. line.Values("--forget")];
        if (changes.Length > 1) throw MachineException.Usage("Give only one of --name, --users and --forget.");
        if (line.Value("--users") is not (null or "follow" or "separate"))
            throw MachineException.Usage("--users needs follow or separate.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        var command = new RegionsCommand(line, node);
        if (line.Value("--name") is { } name) command.Rename(name);
        else if (line.Value("--forget") is { } forgotten) command.Forget(forgotten);
        else if (line.Value("--users") == "follow") command.LetUsersFollow();
        else if (line.Has("--users")) command.SeparateUsers();
        else command.List();
        return 0;
    }

    private void List()
    {
        int width = _observation.All.Select(static region => region.Name).Append("REGION").Max(static name => name.Length);
        line.Print($"{"REGION".PadRight(width)}  ID        STATE      USERS     MACHINES");
        foreach (KnownRegion region in _observation.All)
        {
            string? users = UsersOf(region);
            line.Report.Add("region", ("name", region.Name), ("id", region.Id), ("state", _observation.StateOf(region)), ("users", users),
                ("machines", region.Services.Select(static service => service.Host)), ("own", region == _observation.Own));
            line.Print($"{region.Name.PadRight(width)}  {region.Id,-8}  {_observation.StateOf(region),-9}  {users ?? "-",-8}  "
                + region.Addresses + (region == _observation.Own ? " (this region)" : ""));
        }
    }

    private string? UsersOf(KnownRegion region)
    {
        if (!_observation.Answers(region) || _observation.TakesWrites(region) || _observation.Others.Count == 0) return null;
        using var standby = NodeSession.ForVerb(line.Machine, region.FirstNodes());
        return standby.Known(UserBaseline.Entry) is null ? "separate" : "follow";
    }

    private void Rename(string name)
    {
        if (name.Length > MaxNameLength || !char.IsAsciiLetterOrDigit(name[0]) || !name.All(IsNameCharacter))
            throw MachineException.Usage($"A name has up to {MaxNameLength} letters, digits and hyphens, such as eu-west-1.");
        if (Named(name).Count > 0) throw new MachineException($"Another region has the name {name}.");
        node.Facts.Update(RegionProfile.Entry, text => (RegionProfile.Parse(text, _observation.Own.Id) with { Name = name }).Encode());
        line.Print($"This region has the name {name} now.");

        static bool IsNameCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character == '-';
    }

    private void Forget(string name)
    {
        if (Named(name) is not [var region])
        {
            Dictionary<string, string> forgotten = node.Facts.Read(KnownRegion.ForgottenPrefix);
            string? refusal = Named(name).Count > 1 ? $"Several regions have the name {name}. Give the id."
                : name == _observation.Own.Name || name == _observation.Own.Id ? $"{name} is this region."
                : forgotten.ContainsValue(name) || forgotten.ContainsKey(KnownRegion.ForgottenPrefix + name) ? null
                : $"No region has the name {name}.";
            if (refusal is not null) throw new MachineException($"{refusal} See '{line.Typed("regions")}'.");
            EndFence();
            line.Print($"The region {name} is forgotten already.");
            return;
        }

        // Its standbys would otherwise copy the entry, and lose the source that they follow.
        KnownRegion[] leaving = [region, .. _observation.StandbysOf(region)];
        List<string> losses = [];
        if (_observation.Answers(region))
        {
            losses.Add($"The region {name} answers, and forgetting it cannot be undone."
                + string.Concat(leaving[1..].Select(static standby => $" Its standby {standby.Name} would be forgotten too.")));
        }

        if (!_observation.SeesWriter && node.IsStandby())
            losses.Add($"This cannot be undone, and this region stays a standby. To take writes: {line.Typed("promote")}");
        Consent.Require(line, losses.ConvertAll(loss => line.Outage(LossCode.RegionForgotten, loss)));
        Regions.Forget(node.Call, leaving);
        EndFence();
        foreach (KnownRegion gone in leaving)
        {
            AuditLog.Write(line.Machine, $"region {gone.Name} forgotten");
            line.Print($"The region {gone.Name} is forgotten. Keep the clients of this one away from its machines: {gone.Addresses}.");
        }

        line.Print($"Those still have the present secrets. To replace them, see '{line.Typed("rotate --help")}'.");
    }

    // A promoted region would otherwise report for good that its former source is not sealed.
    private void EndFence()
    {
        if (!_observation.ViewsOf(_observation.Own).Any(static view => view.Role == "promoted")) return;
        var roles = new RegionRoles(line);
        // A silent region may be that source behind an unknown address.
        if (roles.SourceOf(roles.Subject) is null && roles.Others.All(roles.Answers)) node.Call("CLUSTER", "STANDBY", "NOFENCE");
    }

    // The present users are the baseline, since a difference may be a revocation on either side.
    private void LetUsersFollow()
    {
        if (_observation.Others.Count == 0) throw new MachineException("There is no other region.");
        RequireAllAnswer();
        if (_observation.All.Where(_observation.TakesWrites).ToArray() is not [var source])
            throw new MachineException($"Exactly one region has to take writes. See '{line.Typed("regions")}'.");
        using RegionLink toSource = Open(source);
        Dictionary<string, ListedUser> users = UserBaseline.UsersIn(toSource.Session.Call("ACL", "LIST"));
        foreach (KnownRegion region in _observation.All.Except([source]))
        {
            using RegionLink link = Open(region);
            // A service publishes it in its first round.
            if (link.Session.Known(RegionProfile.Entry) is null)
                throw new MachineException($"The region {region.Name} has just started. Try again in a few seconds.");
            // An entry of the source, from before a switch, has a higher generation and takes its place.
            link.Session.Facts.TrySet(UserBaseline.Entry, expected: null, new UserBaseline(source.Id, Generation: 0, users).Encode());
            AuditLog.Write(line.Machine, $"users of region {region.Name} follow the source");
            line.Print($"Later changes of users in {source.Name} reach {region.Name}.");
            HashSet<ListedUser> differing = [.. UserBaseline.UsersIn(link.Session.Call("ACL", "LIST")).Values];
            differing.SymmetricExceptWith(users.Values);
            if (string.Join(", ", differing.Select(static user => user.Name).Distinct()) is [_, ..] names)
                line.Print($"These differ already, and stay so until you change them in {region.Name}: {names}.");
        }
    }

    // The source comes first, since a standby would take its entry.
    private void SeparateUsers()
    {
        RequireAllAnswer();
        foreach (KnownRegion region in _observation.All.OrderByDescending(_observation.TakesWrites))
        {
            using RegionLink link = Open(region);
            link.Session.Facts.Update(UserBaseline.Entry, static _ => null);
        }

        AuditLog.Write(line.Machine, "users of the regions separated");
        line.Print("Changes of users stay in their region. Revoke access in each.");
    }

    private List<KnownRegion> Named(string name) => _observation.Others.FindAll(region => region.Name == name || region.Id == name);

    private void RequireAllAnswer()
    {
        if (_observation.Others.Find(region => !_observation.Answers(region)) is not { } silent) return;
        throw new MachineException($"The region {silent.Name} does not answer. If it is gone for good, run "
            + $"'{line.Typed($"regions --forget {silent.Name}")}'.");
    }

    private RegionLink Open(KnownRegion region)
    {
        var link = new RegionLink(line.Machine);
        return link.Observe(region) is null ? throw new MachineException($"The region {region.Name} does not serve. {link.Silence}") : link;
    }
}

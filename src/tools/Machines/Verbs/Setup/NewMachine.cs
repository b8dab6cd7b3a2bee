using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>What <c>create</c> and <c>join</c> have in common: the machine's own options, the checks, and writing the directory.</summary>
internal sealed class NewMachine(CommandLine line)
{
    // The default takes 75 to 78 %. The difference admits machines whose kernels keep more for themselves.
    private const int MaxMemoryPercent = 85;

    public static readonly Flag[] Flags =
    [
        new("--address", "IP", "The address at which clients and other machines reach this one"),
        new("--host-name", "NAME", "A further name or address for the certificate; can be repeated") { IsRepeatable = true },
        new("--zone", "NAME", "The availability zone, over which copies are spread"),
        .. GivenCertificate.Flags,
        new("--foreground", "", "Runs the service in this process, until Ctrl-C"),
    ];

    private MachineDirectory Machine => line.Directory;

    public static string Nodes(MachineSettings settings) =>
        $"{settings.NodeCount} {(settings.NodeCount == 1 ? "node" : "nodes")} of {SizeText.Of(settings.NodeMemoryBytes)}";

    public static bool HasMemoryFor(MachineSettings settings) => NeededBytes(settings) <= MachineSystem.Current.MemoryLimitBytes;

    /// <summary>Null if this machine bears these nodes. The option for a size that fits follows <paramref name="wayOn"/>.</summary>
    public static string? LackOfMemory(MachineSettings settings, string wayOn)
    {
        if (HasMemoryFor(settings)) return null;
        long limitBytes = MachineSystem.Current.MemoryLimitBytes;
        string fitting = ScaleObservation.Megabytes(DefaultNodeBytes(limitBytes, settings.NodeCount, settings.IsSingleShard));
        return $"This machine is too small: {Nodes(settings)} {(settings.NodeCount == 1 ? "needs" : "need")} "
            + $"{SizeText.Of(NeededBytes(settings))} of memory, and it has {SizeText.Of(limitBytes)}. {wayOn} --node-memory {fitting}";
    }

    /// <summary>The least memory of a machine with such nodes.</summary>
    public static long NeededBytes(long nodeBytes, int nodeCount) => nodeBytes * nodeCount / MaxMemoryPercent * 100;

    /// <summary>A node's part of the budget, in whole megabytes. A single shard gets its backlog on top, if that fits.</summary>
    public static long DefaultNodeBytes(long machineBytes, int nodeCount, bool isSingleShard)
    {
        long megabytes = (MachineBudget.NodesBytes(machineBytes) >> 20) / nodeCount;
        if (isSingleShard) megabytes = MachineSettings.MegabytesWithBacklog(megabytes);
        megabytes = Math.Min(megabytes, (MachineBudget.BytesBesideRest(machineBytes) >> 20) / nodeCount);
        return Math.Max(CurrentMemory.MinNodeBytes, megabytes << 20);
    }

    /// <summary>Runs the checks and the writing, and adds to a failure that it has left nothing behind.</summary>
    public static void Attempt(Action setUp)
    {
        try
        {
            if (!Platform.IsNative) throw new MachineException("A machine needs Linux. For development, use 'hexad up'.");
            setUp();
        }
        catch (Exception e) when (MachineException.IsExpected(e) && e is not MachineException { Code: ErrorCode.NotConfirmed })
        {
            string advice = e is UnauthorizedAccessException ? " Use sudo, or a directory of your own with --dir." : "";
            throw new MachineException($"{e.Message}{advice}\nNothing was changed.");
        }
    }

    /// <summary>The settings with this machine's options applied.</summary>
    public MachineSettings WithOwnOptions(MachineSettings settings)
    {
        if (line.Value("--address") is { } text)
        {
            if (!IPAddress.TryParse(text, out IPAddress? address) || address.GetAddressBytes().All(static part => part == 0))
                throw new MachineException($"--address needs one IP address of this machine, not '{text}'. For a name, add --host-name.");
            settings = settings with { Address = address.ToString() };
        }

        string[] names = line.Values("--host-name");
        if (names.FirstOrDefault(static name => !name.All(char.IsAscii) || !CertificateAuthority.IsName(name)) is { } invalid)
            throw new MachineException($"--host-name needs a host name or an IP address, not '{invalid}'.");
        string zone = line.Value("--zone") ?? settings.Zone;
        if (zone.Length > 63 || !zone.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            throw new MachineException("--zone needs up to 63 letters, digits, dots, hyphens and underscores.");
        return settings with { HostNames = [.. names.Union(settings.HostNames)], Zone = zone };
    }

    /// <summary>A repeated command must not ask for anything else than the first.</summary>
    public void RequireSame(MachineSettings wanted)
    {
        if (Machine.Settings.Format().Split('\n').Except(wanted.Format().Split('\n')).FirstOrDefault() is { } present)
            throw new MachineException($"This machine is set up already, and {Machine.SettingsFile} has '{present.TrimEnd()}'.");
        if (line.Value("--cert") is not { } given) return;
        OwnCertificate own = Machine.Certificates.Own;
        bool isFollowed = own.Source.CertificateFile == Path.GetFullPath(given);
        bool isCopied = own.IsInUse && !isFollowed && !line.Has("--follow-cert")
            && CertificateSource.CertificatesIn(given) == CertificateSource.CertificatesIn(own.Inbox.CertificateFile);
        if (isFollowed || isCopied) return;
        throw new MachineException("This machine is set up already, with another certificate. "
            + $"To change it, run '{line.Typed("certificate --cert FILE --key FILE")}'.");
    }

    public void RequireUnusedDirectory()
    {
        if (Machine.Root.AsSpan().ContainsAny("*?[\\"))
            throw new MachineException($"The path {Machine.Root} has one of the characters * ? [ \\. Name another with --dir.");
        bool isUsed = Machine.Exists || Files.Exists(Machine.Root)
            || (Files.FolderExists(Machine.Root) && Entries().Length > 0 && !Files.Exists(Machine.PathOf(SetupMarks.IncompleteMark)));
        if (isUsed) throw new MachineException($"{Machine.Root} is not an empty directory. Move it away, or name another with --dir.");
    }

    /// <summary>Checks the memory and the ports, and holds these.</summary>
    public MachinePorts Reserve(MachineSettings settings)
    {
        if (LackOfMemory(settings, "This fits:") is { } lack) throw new MachineException(lack);
        return new MachinePorts(settings, new ServiceControl(Machine).PortOfUnusedServer());
    }

    /// <summary>Writes the directory, all or nothing. <paramref name="addFiles"/> runs before the settings make it valid.</summary>
    public void Write(MachineSettings settings, Dictionary<string, string> secrets, Action addFiles)
    {
        RequireUnusedDirectory();
        bool existed = Files.FolderExists(Machine.Root);
        PrivateFiles.CreateFolder(Machine.Root);
        string mark = Machine.PathOf(SetupMarks.IncompleteMark);
        // Its lock keeps a second command out.
        using Stream held = Files.Open(mark, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        RequireUnusedDirectory();
        SetOldDataAside();
        try
        {
            // After a power failure, other files without the mark would keep the next attempt out.
            Files.SyncFolder(Machine.Root);
            Clear();
            Machine.Settings = settings;
            new MachineIdentity(Machine).Create();
            PrivateFiles.CreateFolder(Machine.SecretsFolder);
            foreach ((string name, string text) in secrets) Machine.WriteSecret(name, text);
            Machine.Certificates.Renew(Ambient.Time.GetUtcNow());
            CopyOwnCertificate();
            new NodeConfigs(Machine).Write();
            addFiles();
            MachineDirectory.Write(Machine.SettingsFile, settings.Format());
            MachineDirectory.Delete(mark);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Clear();
            Files.Delete(mark);
            if (!existed) Files.DeleteFolder(Machine.Root);
            throw;
        }
    }

    private static long NeededBytes(MachineSettings settings) => NeededBytes(settings.NodeMemoryBytes, settings.NodeCount);

    // A machine that was taken out may have the last copy of a shard, or of a backup. What Clear finds afterwards is from this command.
    private void SetOldDataAside()
    {
        new SetAside(Machine).Finish();
        if (!ServiceLock.HasRun(Machine) && !Retirement.HasRetired(Machine)) return;
        if (ServiceLock.IsRunning(Machine)) throw new MachineException($"The former service of {Machine.Root} has not stopped yet.");
        // These come first, since only the machine's old files say where they are.
        foreach (NodeData node in NodeData.AllOf(Machine).Where(static node => node.IsOutsideMachine)) MoveAside(node);
        MoveAside(Machine.Root, Entries().Select(static entry => Path.GetFileName(entry)));
    }

    private void MoveAside(NodeData node)
    {
        string[] names = node.Names();
        if (names.Length == 0) return;
        // The service has named that directory, so root moves nothing there that the service could not.
        bool actsForService = ServiceUser.IsNeededFor(Machine);
        if (actsForService && !ServiceUser.TryCreateFolder(Path.Join(node.Folder, SetAside.FolderName)))
        {
            line.Print($"Old files of this machine stay in {node.Folder}, which its service may not change.");
            return;
        }

        AsideFolder moved = MoveAside(node.Folder, names);
        if (actsForService) ServiceUser.Give(moved.Path);
    }

    private AsideFolder MoveAside(string folder, IEnumerable<string> names)
    {
        AsideFolder moved = new SetAside(Machine).Move(folder, names,
            "They are from before it was taken out of a cluster, which may lack some of their keys.");
        line.Print($"The old files of this machine are now in {moved.Path}. {moved.Reason}\n{moved.Advice(line.Commands)}");
        return moved;
    }

    private void CopyOwnCertificate()
    {
        if (Machine.Certificates.AreOwn && !(line.Has("--cert") && line.Has("--key")))
            throw new MachineException("This cluster uses your own certificates, so each machine needs --cert and --key.");
        if (!GivenCertificate.IsIn(line)) return;
        var given = GivenCertificate.Read(line);
        given.InstallOn(Machine);
        if (Machine.Certificates.RefreshOwn() is { } refusal) throw new MachineException(refusal);
        CertbotHook.InstallIfNeeded(given.Source, line);
    }

    private string[] Entries() => Array.FindAll(Files.List(Machine.Root), static entry =>
        Path.GetFileName(entry) is not ("lost+found" or SetupMarks.IncompleteMark or MachineDirectory.ContainerFolderName)
            && Path.GetFileNameWithoutExtension(entry) != SetAside.FolderName);

    private void Clear()
    {
        foreach (string entry in Entries())
        {
            if (Files.FolderExists(entry)) Files.DeleteFolder(entry, recursive: true);
            else Files.Delete(entry);
        }
    }
}

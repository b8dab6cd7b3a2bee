using System;
using System.IO;
using System.Linq;

using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary><c>hexad import URL</c>: the report, the secrets, the goal. Run again, it gives an import a new address or login.</summary>
internal sealed class ImportStart(CommandLine line, NodeSession node, ClusterLog log)
{
    private readonly OperationGate _gate = new(line, node, OperationKind.Import) { Refusal = "The cluster is changing its shards." };

    private MachineDirectory Machine => line.Machine;

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        (ClusterRequest request, SourceAccess access) = ReadSource();
        SourceSecrets.RequireFit(access);
        _gate.RequireNoRefusal();
        ImportObservation observation = ImportObservation.Read(node);
        ImportGoal? present = observation.Goal is { IsActive: true } active ? active : null;
        var shards = ImportShards.Of(node.Node, Machine.Login);
        bool isImporting = observation.HasOpenCutOver || shards.IsImporting;
        if (present is { Stage: ImportStage.Cancelling } && !observation.HasOpenCutOver)
            throw new MachineException($"An import is being cancelled. To wait for that: {line.Typed("import")}");

        // An import that has been interrupted at its end copies nothing more, and only needs the login.
        bool isEnding = observation.HasOpenCutOver || shards.IsOpening;
        if (isEnding) log.Line("The end of an import is unfinished. The service needs this source to go on with that.");
        ImportMethod former = present?.Method ?? (access.Url is null ? ImportMethod.File : ImportMethod.Stream);
        if ((isEnding ? former : Report(request)) is not { } method) return 1;
        if (isImporting && present is not null) RequireSameImport(present, access, method);
        if (method == ImportMethod.Scan && present?.Method != method) RequireScan();
        if (line.Has("--dry-run")) return 0;
        bool replacesCopy = isImporting && present is null && !shards.IsOpening;
        if (method != ImportMethod.Stream && replacesCopy && !line.Has("--yes")
            && !Question.IsAccepted(log, "Give up the keys of the unfinished import? (type 'yes' to accept): ")) return 1;
        _gate.Pass();
        if (method == ImportMethod.File && !ImportSetup.CanServiceRead(Machine, access.Location)) return CopyHere(request, present);

        ImportStage stage = present is { IsEnding: true } ? present.Stage : isImporting ? ImportStage.Running : ImportStage.Starting;
        ImportGoal goal = ImportSetup.NewGoal(Machine, node, access, method, stage) with
        {
            CopiesSettings = request.WithSettings,
            // A terminal may have accepted that in the report.
            AcceptsLoss = method == ImportMethod.Scan
                && (request.AcceptLoss || log.Report.Losses.Exists(static loss => loss.Code == LossCode.SourceWrites)),
        };
        Submit(observation, goal);
        log.Step($">>> The service imports from {goal.Source}. It goes on if this command is ended.");
        if (goal.Home is not null) log.Note("*** Only this machine can read that source, so no other can take the import over.");
        return new ImportWait(line, node, log).Run(goal);
    }

    private (ClusterRequest Request, SourceAccess Access) ReadSource()
    {
        ClusterRequest request = SourceSecrets.RequestWithoutSource(Machine);
        request = request with
        {
            From = line.Argument,
            FromCredentials = new Credentials(line.Value("--user"), ReadPassword()) { Sentinel = ReadSentinelLogin() },
            Yes = line.Has("--yes"),
            Follow = true,
            Copy = line.Has("--scan"),
            AcceptLoss = line.Has("--accept-loss"),
            WithSettings = line.Has("--with-settings"),
            Import = request.Import with
            {
                AuthorityFile = line.Value("--cacert"),
                CertificateFile = line.Value("--cert"),
                KeyFile = line.Value("--key"),
                ServerName = line.Value("--server-name"),
                IsForced = line.Has("--force"),
                BeginsAfterwards = !line.Has("--dry-run"),
            },
        };
        if (Files.PathExists(line.Argument) && Path.GetFullPath(line.Argument) is var path)
            return (request with { From = path }, new SourceAccess(path));
        if (ImportOptions.ResolveSource(ref request) is { } error)
            throw MachineException.Usage($"The URL is invalid: {error.TrimEnd('.')}.");
        // The argument is not repeated, since it may have a password.
        if (request.From!.Contains('@') || !Endpoint.TryParse(request.From, out Endpoint source))
            throw MachineException.Usage("The source is neither a file nor a URL such as redis://HOST:PORT.");
        return (request, SourceAccess.Of(source, request));
    }

    private string? ReadPassword() =>
        PasswordOption.Read(line) ?? (line.Has("--askpass") ? CliProgram.AskPassword(log.Console, "Password of the source: ") : null);

    private Credentials? ReadSentinelLogin() => PasswordOption.Read(line, "--sentinel-password-file") is { } password
        ? new Credentials(line.Value("--sentinel-user"), password)
        : line.Has("--sentinel-user") ? throw MachineException.Usage("--sentinel-user needs --sentinel-password-file.") : null;

    // A change of the cluster's goal, such as the renewal of a hold, only calls for another check.
    private void Submit(ImportObservation observation, ImportGoal goal)
    {
        while (!observation.TryStore(node, goal, _gate.Pass().NoneBegun))
        {
            if (ImportObservation.Read(node).Goal?.Encode() != observation.Goal?.Encode())
                throw new MachineException("The import has changed meanwhile. Run this command again.");
        }
    }

    // Null if the import cannot begin.
    private ImportMethod? Report(ClusterRequest request) => new ClusterImport(request with { DryRun = true }, log).Run(node.Node) != 0
        ? null
        : Enum.Parse<ImportMethod>($"{log.Report.Results.SelectMany(static it => it).First(static it => it.Name == "method").Value}", true);

    // The transfer knows a stream by its history, at any address.
    private void RequireSameImport(ImportGoal present, SourceAccess access, ImportMethod method)
    {
        if (present.Method == method && (method == ImportMethod.Stream ? access.Url is not null : present.Source == $"{access}")) return;
        throw new MachineException($"This cluster has an import from {present.Source} by {$"{present.Method}".ToLowerInvariant()}. "
            + $"First give that up: {line.Typed("import --cancel")}");
    }

    private void RequireScan() => Consent.Require(line, new Loss(LossCode.SourceNotFollowed,
        "The source is copied once, and stays open. The cluster lacks all later writes, so its writers must have stopped.",
        "--scan", line.Has("--scan")));

    // The package's service sees neither home directories nor /tmp. No source is closed meanwhile.
    private int CopyHere(ClusterRequest request, ImportGoal? present)
    {
        if (present is not null)
            throw new MachineException($"The service cannot read that file. First run: {line.Typed("import --cancel")}");
        log.Note("*** The service cannot read that file, so this command copies it. If it is interrupted, run it again.");
        return new ClusterImport(request with { Copy = true }, log).Run(node.Node);
    }
}

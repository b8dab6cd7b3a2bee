using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary><c>hexad export</c> runs the cluster tool with the machine's login.</summary>
internal static class ExportVerb
{
    public static readonly MachineCommand Command = new("export", "URL|FILE.rdb", """
        Copies the data to Redis or Valkey, or to an RDB file. That includes all databases, functions and search indexes.
        It first reports what the target cannot hold. An export to a server fails if clients write meanwhile, so stop them first.
        """,
        [
            new("--for", "SERVER", "What loads the file: a URL, or a name such as redis-7.2 (default: the oldest Redis that can)"),
            new("--replace", "", "Overwrites the file, or keys, function libraries and indexes of the same names"),
            new("--exact", "", "Also deletes the keys, libraries and indexes that only the target has, after a question"),
            new("--keep-other-keys", "", "Leaves the keys, libraries and indexes that only the target has, and that may be stale"),
            new("--snapshot", "", "Succeeds although clients write meanwhile; the target lacks those writes"),
            new("--accept-loss", "", "Leaves out what the target cannot hold, and lets it lose a replica"),
            new("--allow-eviction", "", "Continues even if the target may not have enough memory"),
            new("--user", "NAME", "The user at the target, if the URL has none"),
            new("--password-file", "FILE", "Reads the target's password from this file"),
            new("--server-name", "NAME", "The name that the target's certificate must have (default: the host of the URL)"),
            new("--cacert", "FILE", "The CA that verifies a target at rediss://"),
            new("--cert", "FILE", "A client certificate for the target"),
            new("--key", "FILE", "Its private key"),
            new("--dry-run", "", "Shows the report, and changes nothing"),
            Consent.Yes,
            VerbRun.Json,
        ], Run)
    { Example = "redis://10.0.0.9:6379 --password-file target-password\nredis://10.0.0.9:6379 --exact\ndump.rdb --for valkey-9.1" };

    private static int Run(CommandLine line)
    {
        string place = line.Argument
            ?? throw MachineException.Usage("Name a server, as in redis://HOST:PORT, or a file that ends in .rdb.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        var request = new ClusterRequest
        {
            Command = "export",
            Credentials = line.Machine.Login,
            FromCredentials = new Credentials(line.Value("--user"), PasswordOption.Read(line)),
            Import = new ImportOptions
            {
                AuthorityFile = line.Value("--cacert"),
                CertificateFile = line.Value("--cert"),
                KeyFile = line.Value("--key"),
                ServerName = line.Value("--server-name"),
            },
            ExportFor = line.Value("--for"),
            Replace = line.Has("--replace"),
            Exact = line.Has("--exact"),
            KeepsOtherKeys = line.Has("--keep-other-keys"),
            AcceptsSnapshot = line.Has("--snapshot"),
            Yes = line.Has(Consent.Yes.Name),
            AcceptLoss = line.Has("--accept-loss"),
            AllowEviction = line.Has("--allow-eviction"),
            DryRun = line.Has("--dry-run"),
        };
        EarlierOperations.Await(line, node, OperationKind.Export);
        line.ShowProgress(request.DryRun ? "Examining" : "Exporting");
        return new ExportCommand(request, line.Log(line.Commands)).Run(node.Node, place);
    }
}

using System;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary><c>hexad connect</c> prints the settings of a client. Remarks go to standard error, so the output can be saved.</summary>
internal sealed class ConnectCommand(CommandLine line)
{
    private const int NamesInLine = 9;

    private static readonly ClientKind[] Kinds =
    [
        new("redis-cli", Route.OneAddress, BalancerSettings.RedisCli),
        new("redis-py", Route.Sentinel, LibrarySettings.RedisPy),
        new("celery", Route.Sentinel, LibrarySettings.Celery, IsJobQueue: true),
        new("rq", Route.Sentinel, LibrarySettings.Rq, IsJobQueue: true),
        new("ioredis", Route.Sentinel, LibrarySettings.Ioredis),
        new("bullmq", Route.Sentinel, LibrarySettings.BullMq, IsJobQueue: true),
        new("node-redis", Route.Sentinel, LibrarySettings.NodeRedis),
        new("sidekiq", Route.Sentinel, LibrarySettings.Sidekiq, IsJobQueue: true),
        new("go-redis", Route.Sentinel, LibrarySettings.GoRedis),
        new("stackexchange.redis", Route.AllAddresses, LibrarySettings.StackExchange),
        new("lettuce", Route.Sentinel, JavaSettings.Lettuce) { AsksOneSentinel = true },
        new("spring-boot", Route.Sentinel, JavaSettings.SpringBoot) { AsksOneSentinel = true },
        new("jedis", Route.Sentinel, JavaSettings.Jedis),
        new("phpredis", Route.Sentinel, PhpSettings.PhpRedis),
        new("laravel", Route.Sentinel, PhpSettings.Laravel),
        new("haproxy", Route.Balancer, BalancerSettings.HaProxy),
    ];

    public static readonly MachineCommand Command = new("connect", "[CLIENT]",
        $"Prints settings with which a client survives the loss of a machine. CLIENT is one of:\n  {Names}",
        [
            new("--show-password", "", $"Prints the password, which the settings otherwise read from ${ClientTarget.PasswordVariable}"),
            new("--user", "NAME", "The application's user (default: default)"),
            new("--cacert", "FILE", "Where the client has its copy of the CA certificate (default: ca.crt)"),
            new("--balancer", "HOST", "Where HAProxy listens (default: 127.0.0.1), and where redis-cli connects"),
            new("--all-regions", "", "Names the machines of all regions, so that clients follow a switch"),
            VerbRun.Json,
        ], static line => new ConnectCommand(line).Run())
    { Example = "redis-py --user web", Choices = [.. Kinds.Select(static kind => kind.Name)] };

    private enum Route
    {
        OneAddress,
        AllAddresses,
        Sentinel,
        Balancer,
    }

    private static string Names =>
        string.Join(",\n  ", Kinds.Select(static kind => kind.Name).Chunk(NamesInLine).Select(static names => string.Join(", ", names)));

    private MachineDirectory Machine => line.Machine;

    private string FailoverCommand => line.Typed($"clients --{ClientPorts.Sentinel} on --{ClientPorts.CloseIsolated} on");

    private string AllRegionsCommand => line.Typed("connect haproxy --all-regions");

    /// <summary>What to tell the operator when an address leaves the cluster.</summary>
    public static string StaleListNotice(CommandLine line, string address) =>
        $"Clients' lists of sentinels or machines that name {address} are going stale. A client cannot start once all its entries are\n"
        + $"gone. After this change, give clients and load balancers new settings: {line.Typed("connect CLIENT")}";

    private int Run()
    {
        ClientKind? kind = Array.Find(Kinds, kind => kind.Name.Equals(line.Argument, StringComparison.OrdinalIgnoreCase));
        if (kind is null && line.Argument is not null) throw MachineException.Usage($"Unknown client. There are settings for {Names}.");
        if (line.Has("--all-regions") && kind is not { Route: Route.Balancer or Route.Sentinel })
            throw MachineException.Usage($"--all-regions is for clients of sentinels, and for the load balancer: {AllRegionsCommand}");
        using NodeSession node = NodeSession.ToCluster(Machine);
        ClientTarget target = ReadTarget(node);
        if (target.User == "default" && kind is not { Route: Route.Balancer }) Remark(UserCommand.Advice(line));
        if (kind is null) PrintOverview(Shown(target));
        else PrintSettings(kind, target);
        if (kind is { Route: not Route.Balancer } && HintAtService(target) is { } hint) Remark(hint);
        line.Report.Results.Add(target.View.ToResult());
        line.Report.Add("login", ("user", target.User), ("ca_file", Machine.TrustFile),
            ("password", kind is { Route: Route.Balancer } ? null : target.Password));
        if (target.OtherRegions.Length == 0) WarnAboutRegions(node, kind);
        else if (kind is { AsksOneSentinel: true }) WarnAboutSilentStandby(node);
        if (kind is { IsJobQueue: true } && Machine.Settings.IsCache)
            line.Warn("This cluster was set up with --cache. It can evict jobs, and a failover can lose a job or end a worker.");
        else if (kind is { IsJobQueue: true } && RedeliveredLists.AdviceForWorkers(node, line.Commands) is { } advice) Remark(advice);
        return 0;
    }

    private ClientTarget ReadTarget(NodeSession node)
    {
        string user = line.Value("--user") ?? "default";
        if (line.Has("--show-password") && user != "default")
            throw MachineException.Usage("Only the password of the user 'default' can be shown. The cluster stores hashes of the others.");
        if (line.Has("--show-password") && !UserPasswords.IsValid(Machine, node))
        {
            throw new MachineException("The password has been changed manually, and the cluster stores only its hash. Leave "
                + $"--show-password out, or make a new one with '{line.Typed("rotate password")}'.");
        }

        if (user != "default" && !node.HasUser(user))
            throw new MachineException($"The cluster has no user '{user}'. Create it first: {line.Typed("add-user NAME")}");
        string? balancer = line.Value("--balancer");
        if (balancer?.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or ':') == false)
            throw MachineException.Usage($"--balancer needs a host name or an IP address, not '{balancer}'.");
        if (balancer is not null && Uri.CheckHostName(balancer) == UriHostNameType.Unknown)
            throw MachineException.Usage($"--balancer needs a host without a port, not '{balancer}'.");

        return new ClientTarget(ClientView.Read(Machine, node), user, line.Value("--cacert") ?? "ca.crt")
        {
            Password = line.Has("--show-password") ? Machine.Secret(MachineSecrets.Password) : null,
            Balancer = balancer,
            OtherRegions = line.Has("--all-regions") ? ServicesOfOtherRegions(node) : [],
        };
    }

    private Endpoint[] ServicesOfOtherRegions(NodeSession node)
    {
        Endpoint[] services = [.. KnownRegion.AllIn(node.Facts).SelectMany(static region => region.Services)];
        return services.Length > 0 ? services
            : throw new MachineException($"This cluster knows no other region. See '{line.Typed("regions")}'.");
    }

    private string? HintAtService(ClientTarget target) =>
        ContainerSettings.Of(Machine) is { } container && ClientAccess.HostOf(Machine) is var host && host != container.Name
            ? $"Behind a Service or another load balancer, one address is enough: {host}:{target.Ports.PreferredPort}" : null;

    private void PrintOverview(ClientTarget target)
    {
        line.Print($"""
            {target.View.Describe()}
            CA certificate  {Machine.TrustFile}
            User            {target.User}
            Password        {target.Password ?? (target.User == "default" ? "shown with --show-password" : "stored only as a hash")}

            '{line.Typed("connect CLIENT")}' prints settings that survive the loss of a machine, for:
              {Names}
            """);
        if (HintAtService(target) is { } hint) line.Print(hint);
        if (CertificateCommand.NoticeForClients(Machine) is { } notice) line.Print(notice);
        foreach (string warning in StrayPorts.Warnings(line, target.View)) line.Warn(warning);
        if (!target.Ports.HasSentinel) line.Print($"The libraries need the sentinel port. To open it: {FailoverCommand}");
    }

    private void PrintSettings(ClientKind kind, ClientTarget target)
    {
        if (kind.Route == Route.Sentinel && !target.Ports.HasSentinel)
            throw new MachineException($"These settings need the sentinel port. To open it: {FailoverCommand}");
        if (kind.Route == Route.AllAddresses && !target.Ports.ClosesWhenIsolated)
            throw new MachineException($"These settings need machines that disconnect their clients when cut off. Run: {FailoverCommand}");
        if (kind.Route != Route.Balancer && !target.Ports.PrefersTls && target.View.IsTlsOnly)
            throw new MachineException($"The port without TLS refuses new clients. Close it first: {line.Typed("clients --plain off")}");

        line.Print(kind.Write(Shown(target)));
        line.Report.Add("settings", ("client", kind.Name), ("text", kind.Write(target)), ("versions", ClientVersions.Of(kind.Name)));
        Remark(ClientVersions.Of(kind.Name));
        if (kind.Route == Route.Balancer) return;
        if (target.OtherRegions.Length > 0)
            Remark("'hexad clients' must show a sentinel port in each region, all with TLS or all without.");
        if (target.Ports.PrefersTls) Remark($"Copy {Machine.TrustFile} to the client, as {target.AuthorityFile}.");
        if (target.Balancer is not null && CertificateCommand.NoticeForClients(Machine) is { } notice) Remark(notice);
        if (target.Password is null) Remark($"Give the client the password of the user {target.User} in {ClientTarget.PasswordVariable}.");
        if (kind.Route == Route.Sentinel && !target.Ports.ClosesWhenIsolated)
            Remark($"Clients may stay with a machine that is cut off. To prevent that: {FailoverCommand}");
        if (kind.Route == Route.OneAddress && target.Balancer is null)
            Remark($"This depends on one machine. To fail over, see '{line.Typed("connect haproxy")}', and add --balancer HOST here.");
    }

    private void WarnAboutRegions(NodeSession node, ClientKind? kind)
    {
        if (node.IsStandby()) line.Warn("This region is a standby, and takes no writes.");
        if (Regions.OtherAddresses(node.Facts) is not [_, ..] others) return;
        line.Warn("The settings name only this region, so their clients do not follow a switch of regions.\n"
            + $"For that, add {string.Join(", ", others)} "
            + (kind is { Route: Route.Sentinel } ? "as sentinels, with --all-regions." : $"to a load balancer: {AllRegionsCommand}"));
    }

    private void WarnAboutSilentStandby(NodeSession node)
    {
        const string Option = "standby-names-source";
        if (node.Call("CONFIG", "GET", Option).Find(Option)?.Text == "yes") return;
        line.Warn("Lettuce asks only the first sentinel that answers, and that of a standby names no primary. In each region, run: "
            + $"{line.Commands.Program("cli")} config set {Option} yes");
    }

    private ClientTarget Shown(ClientTarget target) =>
        target.Password is { } password ? target with { Password = line.Shown(password) } : target;

    private void Remark(string text) => line.Console.WriteError($"{text}\n");

    private sealed record ClientKind(string Name, Route Route, Func<ClientTarget, string> Write, bool IsJobQueue = false)
    {
        public bool AsksOneSentinel { get; init; }
    }
}

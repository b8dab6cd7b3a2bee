// Options: where the node listens, and for whom.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("bind", "* -::*", Live = true, Updates = OptionUpdates.Cluster | OptionUpdates.ProcessTitle, Sample = "bind 127.0.0.1 -::1",
        Help = "Addresses to listen on for client connections. The node starts even if an address with a '-' prefix is not available. If "
            + "exactly one address is given, connections to the primary and on the cluster bus also use it as their source address.")]
    public partial BindAddresses Bind { get; set; }

    [Option("bind-source-addr", null, Live = true, Updates = OptionUpdates.Cluster,
        Help = "Source address for connections to the primary and on the cluster bus. If it is empty and bind has exactly one address, "
            + "that address is used.")]
    public partial string? BindSourceAddress { get; set; }

    [Option("protected-mode", true, Live = true, Sample = "protected-mode yes",
        Help = "Whether to refuse clients from other machines while no password (requirepass) is set.")]
    public partial bool ProtectedMode { get; set; }

    [Option("port", 6379, Live = true, Updates = OptionUpdates.Cluster | OptionUpdates.ProcessTitle, Max = 65535, Sample = "port 6379",
        Help = "TCP port for client connections. 0 means that the node does not listen on TCP.")]
    public partial int Port { get; set; }

    [Option("metrics-port", 0, Live = true, Max = 65535, Sample = "# metrics-port 9121",
        Help = "TCP port for monitoring tools, with HTTP: the dashboard of the cluster, /metrics for Prometheus, /health/live and "
            + "/health/ready for probes. 0 means none. The dashboard is for users who may run CLUSTER REPORT, /metrics for those who may "
            + "run INFO, with their name and password.")]
    public partial int MetricsPort { get; set; }

    [Option("dashboard-key-browser", false, Live = true,
        Help = "Whether the dashboard at metrics-port shows keys and their values. Viewers see only what their user may read.")]
    public partial bool DashboardKeyBrowser { get; set; }

    [Option("tcp-backlog", 511,
        Help = "Maximum number of connections that wait to be accepted. The kernel limits it to net.core.somaxconn.")]
    public partial int TcpBacklog { get; set; }

    [Option("unixsocket", null,
        Help = "Path of a Unix socket to listen on for client connections. Empty means none.")]
    public partial string? UnixSocket { get; set; }

    [Option("unixsocketgroup", null,
        Help = "Group that owns the Unix socket. Empty means the group of the process.")]
    public partial string? UnixSocketGroup { get; set; }

    [Option("unixsocketperm", 0u, Max = 511, Unit = OptionUnit.Octal,
        Help = "Permissions of the Unix socket, as an octal number such as 770. 0 means that the umask decides.")]
    public partial uint UnixSocketMode { get; set; }

    [Option("timeout", 0, Live = true,
        Help = "Seconds after which an idle client connection is closed. 0 means never.")]
    public partial int ClientTimeoutSeconds { get; set; }

    [Option("tcp-keepalive", 300, Live = true,
        Help = "Seconds between TCP keepalive probes on client and replication connections. 0 means no probes.")]
    public partial int TcpKeepaliveSeconds { get; set; }

    [Option("socket-mark-id", 0u, Pending = "socket marks",
        Help = "Mark (SO_MARK) for the packets of this node, which routing and firewall rules can match. 0 means no mark.")]
    public partial uint SocketMark { get; set; }

    [Option("maxclients", 10000u, Live = true, Min = 1,
        Help = "Maximum number of connected clients. Cluster bus connections do not count.")]
    public partial uint MaxClients { get; set; }

    [Option("maxclients-reserved", 0u, Live = true,
        Help = "Number of connections out of maxclients that are kept free for clients on this machine (the Unix socket and loopback "
            + "addresses), so that an operator can still connect when other clients use all the rest.")]
    public partial uint MaxClientsReserved { get; set; }

    [Option("maxmemory-clients", 0L, Live = true, Updates = OptionUpdates.OutputLimits, Min = -100, Unit = OptionUnit.MemoryOrPercent,
        Help = "Memory limit for the buffers of all clients together, in bytes or as a percentage of maxmemory, such as 5%. Above it, "
            + "the clients that use the most memory are disconnected. Keys leave this part of maxmemory free, but never more than 1/16. "
            + "0 means no limit.")]
    public partial long MaxMemoryClientsBytes { get; set; }

    [Option("client-output-buffer-limit", "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", Live = true,
        Updates = OptionUpdates.OutputLimits,
        Help = "Limits for unsent replies, for each client class (normal, replica, pubsub): a hard limit, a soft limit and a number of "
            + "seconds. A client is disconnected when it exceeds the hard limit, or the soft limit for that many seconds. 0 means no "
            + "limit. In any case, a single reply is limited to 512 MB plus eight times the size of all data.")]
    public partial OutputBufferLimits ClientOutputBufferLimits { get; set; }

    [Option("client-query-buffer-limit", 1073741824L, Live = true, Min = 1048576, Unit = OptionUnit.Memory,
        Help = "Maximum size of the query buffer of a client, in bytes. A client that exceeds it is disconnected.")]
    public partial long ClientQueryBufferLimitBytes { get; set; }

    [Option("proto-max-bulk-len", 536870912L, Live = true, Min = 1048576, Unit = OptionUnit.Memory,
        Help = "Maximum size of a single argument of a command, and of a string value, in bytes.")]
    public partial long ProtoMaxBulkBytes { get; set; }

    [Option("client-default-resp", 2u, Hidden = true, Min = 2, Max = 3)]
    public partial uint ClientDefaultResp { get; set; }

    [Option("requirepass", null, Live = true, Sensitive = true, Updates = OptionUpdates.Password,
        Help = "Password of the default user, which clients must send with AUTH before they can run other commands. Empty means that no "
            + "password is needed. A line \"user default ...\" here or in the ACL file replaces it.")]
    public partial string? RequirePass { get; set; }

    [Option("aclfile", "",
        Help = "File that defines the ACL users, instead of lines in this file such as \"user alice on >password ~cache:* +@read\". "
            + "ACL LOAD reads it again, and ACL SAVE writes it. Empty means none.")]
    public partial string AclFile { get; set; }

    [Option("acllog-max-len", 128L, Live = true,
        Help = "Maximum number of entries in the log of denied calls and logins (ACL LOG).")]
    public partial long AclLogMaxEntries { get; set; }

    [Option("acl-pubsub-default", PubSubDefault.ResetChannels, Live = true,
        Help = "Pub/sub channels that a new ACL user may access: allchannels (all) or resetchannels (none).")]
    public partial PubSubDefault AclPubSubDefault { get; set; }

    [Option("enable-protected-configs", ProtectedAction.No,
        Help = "Who may change protected options, such as dir and dbfilename, with CONFIG SET: no (nobody), yes (all clients) or local "
            + "(clients on this machine).")]
    public partial ProtectedAction EnableProtectedConfigs { get; set; }

    [Option("enable-debug-command", ProtectedAction.No,
        Help = "Who may run the DEBUG command: no (nobody), yes (all clients) or local (clients on this machine).")]
    public partial ProtectedAction EnableDebugCommand { get; set; }

    [Option("hide-secrets-from-config-get", false,
        Help = "Hexad only. Whether CONFIG GET returns (redacted) instead of passwords and secrets, such as requirepass and masterauth.")]
    public partial bool HideSecretsFromConfigGet { get; set; }

    [Option("enable-module-command", ProtectedAction.No, Pending = "modules",
        Help = "Who may run the MODULE command: no (nobody), yes (all clients) or local (clients on this machine).")]
    public partial ProtectedAction EnableModuleCommand { get; set; }
}

namespace Hexad.Options;

// A cluster that follows another one.
public sealed partial class NodeOptions
{
    [Option("standby-user", null, Live = true,
        Help = "Hexad only. User as which a standby logs in at its source, who needs %R~* +xchanges. Empty means the default user.")]
    public partial string? StandbyUser { get; set; }

    [Option("standby-password-file", null, Live = true, Protected = true,
        Help = "Hexad only. File whose one line is the password of standby-user. It is read for each new connection. Empty means none.")]
    public partial string? StandbyPasswordFile { get; set; }

    [Option("standby-tls", false, Live = true, Updates = OptionUpdates.Tls,
        Help = "Hexad only. Whether a standby uses TLS to connect to its source, with the certificates of the tls- options. The "
            + "source's certificate must have the host name or IP address that the standby uses for it.")]
    public partial bool StandbyTls { get; set; }

    [Option("standby-names-source", true, Live = true,
        Help = "Hexad only. Whether the sentinel-port of a standby names the primary of its source, while that answers and accepts writes. "
            + "Clients that ask only one sentinel need this to follow a switch of regions.")]
    public partial bool StandbyNamesSource { get; set; }

    [Option("standby-window", 67108864L, Live = true, Min = 1, Unit = OptionUnit.Memory, Sample = "",
        Help = "Hexad only. Bytes of changes that a standby's shard stores ahead of the slowest shard. maxmemory does not count them.")]
    public partial long StandbyWindowBytes { get; set; }
}

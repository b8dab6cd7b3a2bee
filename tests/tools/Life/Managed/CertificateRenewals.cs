using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A region gets a public certificate, whose renewal is interrupted between the certificate and the key.</summary>
internal static class CertificateRenewals
{
    private const string Folder = "/certificates", Name = "db.example";

    public static void RenewCertificate(ManagedLife life)
    {
        Region region = life.AnyRegion;
        var authority = new OutsideAuthority();
        IssuedCertificate first = authority.Issue(Name), renewed = authority.Issue(Name);
        foreach (Server member in region.Members)
        {
            Put(member, "ca", authority.Root.CertificatePem);
            Put(member, "crt", first.Certificate);
            Put(member, "key", first.Key);
            life.Operator.Achieve(() => member,
                static () => $"certificate --cert {Folder}/crt --key {Folder}/key --cacert {Folder}/ca --follow-cert");
        }

        life.ComeToRest();
        Server server = life.Dice.Of(region.Members);
        Put(server, "crt", renewed.Certificate);
        Result status = life.Operator.Type(region.Any, "status");
        ClusterLife.Require(!status.IsOk, Rule.NoFalseOk, $"status accepts a certificate without its key on {server}");
        life.Outages.Allow(Impact.Failover, region).Dispose();
        server.CutPower().Dispose();
        AwaitSerial(life, server, first.Serial);
        Put(server, "key", renewed.Key);
        AwaitSerial(life, server, renewed.Serial);

        foreach (Server member in region.Members) life.Operator.Achieve(() => member, static () => "certificate remove");
        foreach (Server member in region.Members) AwaitSerial(life, member, null);
    }

    private static void AwaitSerial(ManagedLife life, Server server, string? serial)
    {
        foreach (Endpoint node in server.Nodes)
        {
            ManagedLife.AwaitRepair(() => InfoText.Field(life.Insist(node, "INFO", "tls").Text, "tls_sni_cert_serial") == serial
                ? null : $"{node} does not have the certificate {serial ?? "of the cluster alone"}");
        }
    }

    private static void Put(Server server, string name, string text)
    {
        server.Hardware.Disk.MakeFolder(Folder);
        server.Hardware.Disk.Place($"{Folder}/{name}", Encoding.ASCII.GetBytes(text));
    }
}

using System;
using System.IO;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// <c>hexad certificate</c>. Root writes nothing in the service's directory, so two further verbs take their files from the input:
/// <c>store</c> from root's own command, and <c>renewed</c> from the <see cref="CertbotHook"/>.
/// </summary>
internal sealed class CertificateCommand(CommandLine line)
{
    private const char Separator = '\0';

    public static readonly MachineCommand Command = new("certificate", "[remove]", """
        Shows, replaces or removes your own certificate on this machine, without a restart. Unless 'hexad create' has got --cacert, only
        clients that ask for one of its host names get it, and the nodes keep the cluster's CA.
        """, [.. GivenCertificate.Flags, new("--cacert", "FILE", "Its CA, if this system does not know that"), VerbRun.Json],
        static line => new CertificateCommand(line).Run())
    { Example = "--cert fullchain.pem --key privkey.pem" };

    private MachineDirectory Machine => line.Machine;

    private OwnCertificate Own => Machine.Certificates.Own;

    /// <summary>What clients have to know about a public certificate; null if there is none.</summary>
    public static string? NoticeForClients(MachineDirectory machine) =>
        machine.Certificates.Own is { IsPublic: true } own && CertificateFacts.Of(own.Accepted) is { } facts
            ? $"Clients that ask for {string.Join(" or ", facts.HostNames)} (SNI) get your certificate, and must trust its CA. "
                + "All others need ca.crt."
            : null;

    private int Run()
    {
        bool hasFiles = GivenCertificate.IsIn(line) || line.Has("--cacert");
        switch (line.Argument)
        {
            case null when hasFiles:
                Replace();
                break;
            case null:
                Show();
                break;
            case "remove" when !hasFiles:
                Remove();
                break;
            case "store":
                Store();
                break;
            case "renewed":
                TakeRenewal();
                break;
            default:
                throw MachineException.Usage("Give either --cert and --key, or 'remove', or nothing.");
        }

        return 0;
    }

    private void Replace()
    {
        if (Machine.Certificates.AreOwn && line.Has("--cacert"))
        {
            throw new MachineException("The nodes of this cluster must trust that CA. Add it to "
                + $"{Machine.SecretFile(MachineSecrets.OwnAuthority)} on each machine, and leave --cacert out.");
        }

        var given = GivenCertificate.Read(line);
        CertificateSource source = given.Source;
        string input = string.Join(Separator, source.Way, source.CertificateFile, source.KeyFile, given.Pem, given.Authorities);
        CertbotHook.InstallIfNeeded(source, line);
        if (!ServiceUser.IsNeededFor(Machine)) given.InstallOn(Machine);
        else RunAsService("store", input);
        Describe(given.Pem);
        line.Print("Running nodes load it within seconds. Each machine needs this command, also those of a second region.");
    }

    private void Show()
    {
        if (!Own.IsInUse)
        {
            line.Print("This machine has only a certificate of the cluster's CA, and renews that itself.");
            return;
        }

        Describe(Own.Accepted);
        RequireFitOffer();
    }

    private void Remove()
    {
        if (Machine.Certificates.AreOwn) throw new MachineException("The nodes of this cluster use your certificate. Replace it instead.");
        if (ServiceUser.IsNeededFor(Machine)) RunAsService("remove", "");
        else Own.Remove();
        line.Print($"All clients of this machine now need {Machine.TrustFile}.");
    }

    private void Store()
    {
        if (ReadInput().Split(Separator) is not [var name, var certificate, var key, var pem, var authorities]
            || !Enum.TryParse(name, out RenewalWay way))
            throw new MachineException("Name the files with --cert and --key, without 'store'.");
        Own.Install(pem, new CertificateSource(way, certificate, key), authorities.Length > 0 ? authorities : null);
    }

    // An unfit renewal is stored too, so that it becomes a finding.
    private void TakeRenewal()
    {
        string pem = ReadInput();
        if (Own.Source is not { Way: RenewalWay.ByHook } source || source.CertificateFile != line.Value("--cert")) return;
        Own.PutInInbox(pem);
        RequireFitOffer();
    }

    private void Describe(string pem)
    {
        var facts = CertificateFacts.Of(pem);
        line.Report.Add("certificate", ("names", facts?.Names ?? []), ("expires_unix_ms", facts?.Expiration.ToUnixTimeMilliseconds()),
            ("cert_file", Own.Source.CertificateFile), ("key_file", Own.Source.KeyFile));
        if (facts is not null)
            line.Print($"Your certificate for {string.Join(", ", facts.Names)} is valid until {facts.Expiration:u}.");
        line.Print($"Renewals come from {Own.Source.CertificateFile} and {Own.Source.KeyFile}.");
        if (NoticeForClients(Machine) is { } notice) line.Print(notice);
    }

    private void RequireFitOffer()
    {
        if (Own.CheckOffer().Reason is { } reason) throw new MachineException(reason);
    }

    private string ReadInput()
    {
        using var reader = new StreamReader(line.Console.Input, leaveOpen: true);
        return reader.ReadToEnd();
    }

    private static void RunAsService(string verb, string input)
    {
        if (!ServiceUser.TryRunHexad(["certificate", verb], input))
            throw new MachineException($"The user hexad cannot {verb} the certificate.");
    }
}

using System.IO;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The certificate that a command line names, after its check.</summary>
/// <param name="Pem">The certificate, its chain and its key.</param>
/// <param name="Source">Where it is renewed.</param>
/// <param name="Authorities">Those of a public certificate; null for those of the system.</param>
internal sealed record GivenCertificate(string Pem, CertificateSource Source, string? Authorities)
{
    public static readonly Flag[] Flags =
    [
        new("--cert", "FILE", "Your own certificate for this machine, with its chain"),
        new("--key", "FILE", "Its private key"),
        new("--follow-cert", "", "Takes each renewal from these two files, as certbot writes it"),
    ];

    public static bool IsIn(CommandLine line) => Flags.Any(flag => line.Has(flag.Name));

    public static GivenCertificate Read(CommandLine line) =>
        Read(line, line.Directory.Certificates.Own.Check, isPublic: !line.Directory.Certificates.AreOwn);

    /// <summary>One that is mounted in a container, which may have no machine yet. The nodes never use it.</summary>
    public static GivenCertificate ReadMounted(CommandLine line)
    {
        GivenCertificate given =
            Read(line, new CertificateCheck(null, OwnCertificate.SystemAuthorities, [], Ambient.Time.GetUtcNow()), isPublic: true);
        return given with { Source = given.Source with { Way = RenewalWay.ByService } };
    }

    private static GivenCertificate Read(CommandLine line, CertificateCheck check, bool isPublic)
    {
        if (line.Value("--cert") is not { } certificate || line.Value("--key") is not { } key)
            throw MachineException.Usage("Name both files of the certificate, with --cert and --key.");
        var source = new CertificateSource(RenewalWay.ByHand, Path.GetFullPath(certificate), Path.GetFullPath(key));
        string pem = source.Read();
        if (line.Value("--cacert") is { } file)
            check = check with { Authorities = CertificateSource.CertificatesIn(file), AuthorityPlace = file };
        if (isPublic) check = ForPublic(check, pem, certificate);
        if (check.Of(pem, certificate) is { Reason: { } reason } verdict)
        {
            bool mayLackAuthority = verdict.Fitness == Fitness.Refused && check.Authorities is null;
            throw new MachineException(reason + (mayLackAuthority
                ? " The file needs its chain, as in fullchain.pem. 'create' and 'certificate' take a private CA as --cacert." : ""));
        }

        if (line.Has("--follow-cert")) source = source with { Way = WayToFollow(line.Directory, source) };
        return new GivenCertificate(pem, source, check.Authorities);
    }

    public void InstallOn(MachineDirectory machine) => machine.Certificates.Own.Install(Pem, Source, Authorities);

    // Unlike a renewal, the operator may change the names, and go from a private authority to one of the system.
    private static CertificateCheck ForPublic(CertificateCheck check, string pem, string file)
    {
        if (CertificateFacts.Of(pem) is { } facts && !facts.HostNames.Any())
        {
            throw new MachineException($"{file} has no host name for which clients could ask. A certificate for addresses is for a "
                + "cluster whose 'hexad create' has got --cacert.");
        }

        CertificateCheck ofSystem = check with { Names = [], Authorities = null, AuthorityPlace = OwnCertificate.SystemAuthorities };
        check = check with { Names = [] };
        return check.Of(pem, file).Fitness == Fitness.Refused && ofSystem.Of(pem, file).Fitness == Fitness.Fit ? ofSystem : check;
    }

    private static RenewalWay WayToFollow(MachineDirectory machine, CertificateSource source)
    {
        bool actsForService = ServiceUser.IsNeededFor(machine);
        if (actsForService && CertbotHook.FileFor(source) is not null) return RenewalWay.ByHook;
        if ((ServiceUser.HiddenFolderOf(source.CertificateFile) ?? ServiceUser.HiddenFolderOf(source.KeyFile)) is { } hidden
            && SystemdUnit.Manages(machine))
        {
            throw new MachineException($"systemd hides {hidden} from the service. Keep the files elsewhere, such as below /etc, or leave "
                + "--follow-cert out, and run 'hexad certificate' with them after each renewal.");
        }

        if (!actsForService) return RenewalWay.ByService;
        if (ServiceUser.CanRead(source.CertificateFile) && ServiceUser.CanRead(source.KeyFile)) return RenewalWay.ByService;
        throw new MachineException($"The user hexad may not read {source.CertificateFile} or {source.KeyFile}. Allow that, or leave "
            + "--follow-cert out, and run 'hexad certificate' with these files after each renewal.");
    }
}

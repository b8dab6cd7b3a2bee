// Nodes never read the operator's files, only copies that have passed the check. So a bad renewal harms nothing, also after a restart.
//
//   own.crt, own.key, or the files in own.source ─▶ check ─▶ own.pem      with the key, so that one rename replaces both
//   secrets/own-ca.crt                           ─▶ check ─▶ own-ca.pem
//
// In a cluster with secrets/own-ca.crt, the nodes present own.pem to all, and trust its authority. In any other it is public: only clients
// that ask for one of its names get it, and no node trusts its authority. That is one of the system's, unless there is an own-ca.pem.
using System;
using System.Collections.Generic;
using System.IO;
using System.Security.Cryptography;

using Hexad.Tls;

namespace Hexad.Client;

/// <summary>The certificate that the operator has given a machine.</summary>
public sealed class OwnCertificate(MachineDirectory machine)
{
    public const string SystemAuthorities = "the authorities of this system";

    public string AcceptedFile => machine.PathOf("own.pem");

    /// <summary>The files in the machine's directory that the operator may overwrite.</summary>
    public CertificateSource Inbox => new(RenewalWay.ByHand, machine.PathOf("own.crt"), machine.PathOf("own.key"));

    public CertificateSource Source =>
        TextOf(SourceFile)?.Split('\n') is [var name, [_, ..] certificate, [_, ..] key, ..] && Enum.TryParse(name, out RenewalWay way)
            ? new CertificateSource(way, certificate, key) : Inbox;

    public bool IsInUse => machine.Certificates.AreOwn || Files.Exists(AcceptedFile);

    public bool IsPublic => IsInUse && !machine.Certificates.AreOwn;

    /// <summary>The text that the nodes have; empty if there is none.</summary>
    public string Accepted => TextOf(AcceptedFile) ?? "";

    public string? AcceptedAuthorities => TextOf(AuthorityFile);

    /// <summary>The check for a renewal. Clients may use any name of a public certificate, so it has to keep all.</summary>
    public CertificateCheck Check
    {
        get
        {
            string place = machine.Certificates.AreOwn ? machine.SecretFile(MachineSecrets.OwnAuthority)
                : Files.Exists(AuthorityFile) ? AuthorityFile : SystemAuthorities;
            IEnumerable<string> names = IsPublic ? CertificateFacts.Of(Accepted)?.HostNames ?? [] : [machine.Certificates.ClientHost];
            return new CertificateCheck(OfferedAuthorities, place, names, Ambient.Time.GetUtcNow());
        }
    }

    private string SourceFile => machine.PathOf("own.source");

    private string AuthorityFile => machine.PathOf("own-ca.pem");

    private CertificateSource Offer => Source is { Way: RenewalWay.ByService } followed ? followed : Inbox;

    // A fault of this file is left to the check, since it must not keep the nodes from starting with the accepted copy.
    private string? OfferedAuthorities => machine.Certificates.AreOwn
        ? PemFile.CertificatesIn(PemFile.Read(Files.ReadAllBytes(machine.SecretFile(MachineSecrets.OwnAuthority)))) : AcceptedAuthorities;

    /// <summary>Checks what the operator's files have now.</summary>
    public CertificateVerdict CheckOffer() => TryReadOffer(out string pem) ?? CheckOffer(pem);

    public CertificateVerdict CheckAccepted() => (Check with { Authorities = AcceptedAuthorities }).Of(Accepted, AcceptedFile);

    /// <summary>Whether a node can load <see cref="AcceptedFile"/>, even if clients would refuse it.</summary>
    public bool CanBeLoaded()
    {
        try
        {
            string pem = Accepted;
            TlsFiles.WithKey(pem, pem).Dispose();
            return CertificateFacts.Of(pem) is not null;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Stores a certificate that has passed the check. <paramref name="authorities"/> counts only for a public one.</summary>
    public void Install(string pem, CertificateSource source, string? authorities)
    {
        if (!machine.Certificates.AreOwn)
        {
            Store(AuthorityFile, authorities);
            Store(AcceptedFile, pem);
        }

        PutInInbox(pem);
        Store(SourceFile, source.Way == RenewalWay.ByHand ? null : $"{source.Way}\n{source.CertificateFile}\n{source.KeyFile}\n");
    }

    public void PutInInbox(string pem)
    {
        Store(Inbox.KeyFile, PemFile.KeysIn(pem));
        Store(Inbox.CertificateFile, PemFile.CertificatesIn(pem));
    }

    /// <summary>Deletes all copies in the machine's directory.</summary>
    public void Remove()
    {
        foreach (string file in (string[])[AcceptedFile, SourceFile, Inbox.KeyFile, Inbox.CertificateFile, AuthorityFile])
            Store(file, null);
    }

    /// <summary>Takes what is new in the operator's files. Returns why it has refused that, or null.</summary>
    internal string? Refresh()
    {
        if (!IsInUse) return null;
        CertificateVerdict? failure = TryReadOffer(out string pem);
        string? authorities = OfferedAuthorities;
        if (failure is null && pem == Accepted && authorities == AcceptedAuthorities) return null;

        CertificateVerdict offer = failure ?? CheckOffer(pem);
        Fitness present = CheckAccepted().Fitness;
        if (MayReplace(offer.Fitness, present))
        {
            Store(AuthorityFile, authorities);
            Store(AcceptedFile, pem);
            return null;
        }

        // The other machines may need a new authority, whatever is wrong with this one's renewal.
        if (AcceptedAuthorities is null || CheckOffer(Accepted).Fitness >= Fitness.LacksName) Store(AuthorityFile, authorities);
        return offer.Reason;
    }

    // Release 0.6.0 loaded any file, so a machine may run well with one that fails the check. Its renewals may then fail in the same way.
    // But while the clock is wrong, a good certificate is refused just as a bad one.
    private static bool MayReplace(Fitness offer, Fitness present) =>
        offer > present || (offer == present && offer is not (Fitness.Incomplete or Fitness.Refused));

    private static string? TextOf(string file) => Files.Exists(file) ? Files.ReadAllText(file) : null;

    private static void Store(string file, string? text)
    {
        if (text is not null) MachineDirectory.Write(file, text);
        else if (Files.Exists(file)) MachineDirectory.Delete(file);
    }

    private CertificateVerdict CheckOffer(string pem) => Check.Of(pem, Source.CertificateFile);

    // Returns the failure, or null.
    private CertificateVerdict? TryReadOffer(out string pem)
    {
        try
        {
            pem = Offer.Read();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            pem = "";
            return new CertificateVerdict(Fitness.Incomplete, e.Message);
        }
    }
}

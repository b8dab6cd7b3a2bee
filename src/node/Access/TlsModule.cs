// TLS, as far as the node knows about it: when certificates are loaded, which user a certificate belongs to, and what INFO shows. The host
// encrypts, and reports a connection only after its handshake.
//
//   start, CONFIG SET tls-…, SIGHUP, every tls-auto-reload-interval ─▶ TlsWork ─▶ new connections use the new files
//
// An error at the start ends the node. Later, the earlier certificates stay in use.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Access;

/// <summary>The certificates of a node.</summary>
public sealed class TlsModule(NodeState node, UserTable users, Permissions permissions) : IModule
{
    private readonly List<Action> _waiting = [];
    private readonly RareWarnings _warnings = new();
    private TlsWork? _loaded;
    private bool _isChecking, _hasReloadFailed;

    // By kind: the certificate that the loaded one has replaced.
    private readonly Dictionary<string, TlsCertificate> _replaced = [];

    /// <summary>Whether an option needs TLS.</summary>
    public bool IsUsed => node.Options.TlsPort != 0 || node.Options.TlsCluster || node.Options.TlsReplication || node.Options.StandbyTls;

    /// <summary>Whether connections can be opened: the certificates are loaded, or there is no need for any.</summary>
    public bool IsReady => _loaded is not null || !IsUsed;

    /// <inheritdoc/>
    public MonotonicMs NextWake { get; private set; } = new(long.MaxValue);

    /// <inheritdoc/>
    public void Start()
    {
        PlanCheck();
        if (!IsUsed) return;
        Load(onlyIfChanged: false, work =>
        {
            if (work.Error is not null)
            {
                node.Host.Log(LogLevel.Warning, "Failed to configure TLS. Check logs for more info.");
                node.Host.Exit(1);
                return;
            }

            foreach (Action then in _waiting) then();
            _waiting.Clear();
        });
    }

    /// <summary>Calls <paramref name="then"/> when <see cref="IsReady"/>: now, or after the start.</summary>
    public void WhenReady(Action then)
    {
        if (IsReady) then();
        else _waiting.Add(then);
    }

    /// <summary>Looks for changed files when that is due.</summary>
    public void Tick()
    {
        if (node.Now.Monotonic < NextWake) return;
        PlanCheck();
        if (!IsUsed || _isChecking) return;
        _isChecking = true;
        Load(onlyIfChanged: true, work =>
        {
            _isChecking = false;
            _hasReloadFailed = work.Error is not null;
            if (work is { Error: null, IsUnchanged: false })
                node.Host.Log(LogLevel.Notice, "TLS certificates have changed and are reloaded");
        });
    }

    /// <summary>Reads all files again: a signal asks for it.</summary>
    public void Reload()
    {
        if (!IsUsed) return;
        Load(onlyIfChanged: false, work =>
        {
            _hasReloadFailed = work.Error is not null;
            if (work.Error is null) node.Host.Log(LogLevel.Notice, "TLS certificates are reloaded");
        });
    }

    /// <summary>Options have changed. Reports whether they can be used; if not, the earlier ones stay in use.</summary>
    public void Change(Action<bool> done)
    {
        if (IsUsed) Load(onlyIfChanged: false, work => done(work.Error is null));
        else done(true);
    }

    /// <summary>The next check for changed files follows the option.</summary>
    public void PlanCheck()
    {
        long seconds = node.Options.TlsAutoReloadSeconds;
        NextWake = seconds == 0 ? new MonotonicMs(long.MaxValue) : node.Now.Monotonic + (seconds * 1000);
    }

    /// <summary>
    /// The user that a client is by its certificate, as tls-auth-clients-user selects it; null if there is none, which the log of denials
    /// shows.
    /// </summary>
    public User? UserOf(Session session) => UserOf(session.Link!, session);

    /// <summary>The same for a connection that may have no session.</summary>
    public User? UserOf(Link link, Session? session)
    {
        if (node.Options.TlsAuthClientsUser == TlsUserField.Off || link.PeerNames is not { } names) return null;
        string[] candidates = node.Options.TlsAuthClientsUser == TlsUserField.Uri ? names.Uris
            : names.CommonName is { } commonName ? [commonName] : [];
        byte[][] texts = [.. candidates.Select(Encoding.UTF8.GetBytes)];
        foreach (byte[] text in texts)
        {
            if (users.Find(Encoding.Latin1.GetString(text)) is not { } user) continue;
            if (user.Rights.IsOn) return user;
            string warning = $"The TLS certificate of {link.Remote} names the user '{Encoding.UTF8.GetString(text)}', who is off";
            if (_warnings.Take(node.Now.Monotonic, warning) is { } due) node.Host.Log(LogLevel.Warning, due);
        }

        string client = session is null ? $"addr={link.Remote} laddr={link.Local}" : SessionText.Of(session);
        permissions.Log.Add(client, Denial.TlsCertificate, CallOrigin.TopLevel, [], texts.Length > 0 ? texts[0] : []);
        return null;
    }

    /// <summary>Lines of INFO tls.</summary>
    public void AddInfo(InfoText text)
    {
        AddInfo(text, "server", _loaded?.Server);
        AddInfo(text, "client", _loaded?.Client);
        AddInfo(text, "ca", _loaded?.Authority);
        if (_loaded?.Sni is { } second) AddInfo(text, "sni", second);
        if (IsUsed && (_hasReloadFailed || node.Options.TlsCertRefused)) text.Line("tls_renewal_refused", 1);
        text.Line("tls_failed_handshakes", node.Statistics.FailedTlsHandshakes);
    }

    private void AddInfo(InfoText text, string which, TlsCertificate? certificate)
    {
        text.Line($"tls_{which}_cert_serial", certificate?.Serial ?? "none");
        // As Valkey: 0 without a certificate. In metrics, that would set off alerts.
        if (certificate is not null || !text.IsForMetrics)
            text.Line($"tls_{which}_cert_expires_in_seconds", certificate is null ? 0 : SecondsLeft(certificate));
        if (certificate is null) return;
        // One short certificate does not show that renewals have become more frequent: an authority near its own end issues such.
        long formerSeconds = _replaced.GetValueOrDefault(which)?.LifetimeSeconds ?? 0;
        text.Line($"tls_{which}_cert_usual_lifetime_seconds", Math.Max(certificate.LifetimeSeconds, formerSeconds));
    }

    private long SecondsLeft(TlsCertificate certificate) => certificate.ExpiresAtSeconds - (node.Now.Wall.Value / 1000);

    private void WarnIfExpired(string what, TlsCertificate? certificate)
    {
        if (certificate is null || SecondsLeft(certificate) > 0) return;
        string date = DateTimeOffset.FromUnixTimeSeconds(certificate.ExpiresAtSeconds).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        node.Host.Log(LogLevel.Warning, $"{what} expired on {date}: TLS connections that depend on it fail");
    }

    private void NoteReplacement(string which, TlsCertificate? former, TlsCertificate? next)
    {
        if (former is not null && former != next) _replaced[which] = former;
    }

    private void Use(TlsWork loaded)
    {
        NoteReplacement("server", _loaded?.Server, loaded.Server);
        NoteReplacement("client", _loaded?.Client, loaded.Client);
        NoteReplacement("sni", _loaded?.Sni, loaded.Sni);
        (_loaded, _hasReloadFailed) = (loaded, false);
        WarnIfExpired($"The certificate in {loaded.Settings.SniCertificateFile}", loaded.Sni);
        WarnIfExpired($"The certificate in {loaded.Settings.CertificateFile}", loaded.Server);
        WarnIfExpired($"The certificate in {loaded.Settings.ClientCertificateFile}", loaded.Client);
        WarnIfExpired("A certificate of a trusted authority", loaded.Authority);
    }

    private void Load(bool onlyIfChanged, Action<TlsWork> then)
    {
        NodeOptions options = node.Options;
        node.Host.Submit(new TlsWork
        {
            Worker = Worker.State,
            OnlyIfChanged = onlyIfChanged,
            Settings = new TlsSettings
            {
                CertificateFile = options.TlsCertFile,
                KeyFile = options.TlsKeyFile,
                KeyPassword = options.TlsKeyFilePass,
                ClientCertificateFile = options.TlsClientCertFile,
                ClientKeyFile = options.TlsClientKeyFile,
                ClientKeyPassword = options.TlsClientKeyFilePass,
                SniCertificateFile = options.TlsSniCertFile,
                SniKeyFile = options.TlsSniKeyFile,
                DhParametersFile = options.TlsDhParamsFile,
                AuthorityFile = options.TlsCaCertFile,
                AuthorityFolder = options.TlsCaCertDirectory,
                ClientAuthentication = options.TlsAuthClients,
                ConnectsToNodes = options.TlsCluster || options.TlsReplication || options.StandbyTls,
                Protocols = options.TlsProtocols,
                Ciphers = options.TlsCiphers,
                CipherSuites = options.TlsCipherSuites,
                PrefersServerCiphers = options.TlsPreferServerCiphers,
                AllowsResumption = options.TlsSessionCaching,
                SessionCacheEntries = options.TlsSessionCacheEntries,
                SessionSeconds = options.TlsSessionCacheSeconds,
            },
            WhenDone = done =>
            {
                var work = (TlsWork)done;
                if (work.Error is not null) node.Host.Log(LogLevel.Warning, work.Error);
                else if (!work.IsUnchanged) Use(work);
                then(work);
            },
        });
    }
}

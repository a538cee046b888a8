//! A FROST(Ed25519) key and signature with the Zcash Foundation's crate. This example has had no audit.

mod sidecar;

use frost_ed25519::keys::{dkg, KeyPackage, PublicKeyPackage};
use frost_ed25519::{self as frost, Identifier};
use rand_core::OsRng;
use serde_json::Value;
use sidecar::{Member, Messages, Result};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const USAGE: &str = "usage: frost-sidecar keygen FOLDER SETTINGS THRESHOLD
       frost-sidecar sign FOLDER SETTINGS KEY_NAME MESSAGE

SETTINGS is a JSON file with the parameters of `join`. To sign, it lists only the signers.
KEY_NAME is the `name` under which the key was made.";

/// A share's file is named after it.
const NAME_BYTES_MAX: usize = 100;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let outcome = match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["keygen", folder, settings, threshold] => make_key(folder, settings, threshold),
        ["sign", folder, settings, key_name, message] => sign(folder, settings, key_name, message.as_bytes()),
        _ => {
            eprintln!("{USAGE}");
            return ExitCode::from(64);
        }
    };
    outcome.map_or_else(
        |error| {
            eprintln!("{error}");
            ExitCode::FAILURE
        },
        |()| ExitCode::SUCCESS,
    )
}

/// Saves the share, confirms the public key, and only then prints it.
fn make_key(folder: &str, settings: &str, threshold: &str) -> Result<()> {
    let settings = read_json(Path::new(settings))?;
    let holders = u16::try_from(settings["members"].as_object().ok_or("the settings need `members`")?.len())?;
    let threshold = threshold.parse().ok().filter(|count| (2..=holders).contains(count));
    let threshold = threshold.ok_or("the threshold must be from 2 to the number of members")?;
    let name = settings["name"].as_str().filter(|name| name.len() <= NAME_BYTES_MAX);
    let path = share_path(folder, name.ok_or(format!("the settings need a `name` of up to {NAME_BYTES_MAX} bytes"))?);
    let mut member = Member::join(folder, &settings)?;

    let own_id = id_of(&member.name)?;
    let (secret, commitment) = dkg::part1(own_id, holders, threshold, OsRng)?;
    let commitments = member.broadcast("commit", &commitment.serialize()?)?;
    let mut commitments = parse(commitments, dkg::round1::Package::deserialize)?;
    commitments.remove(&own_id);
    let (secret, deals) = dkg::part2(secret, &commitments)?;
    let mut to_each = Messages::new();
    for name in member.members.iter().filter(|name| **name != member.name) {
        to_each.insert(name.clone(), deals[&id_of(name)?].serialize()?);
    }
    let deals = parse(member.send_privately("deal", &to_each)?, dkg::round2::Package::deserialize)?;
    let (key, public) = dkg::part3(&secret, &commitments, &deals)?;

    let draft = path.with_extension("draft");
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&draft)?;
    file.write_all(&serde_json::to_vec(&(&key, &public))?)?;
    file.sync_all()?;
    // Unlike a rename, this never replaces another share.
    fs::hard_link(&draft, &path)?;
    fs::remove_file(&draft)?;
    File::open(folder)?.sync_all()?;
    confirm(&mut member, "key", &public.serialize()?)?;
    println!("{}", hex(&public.verifying_key().serialize()?));
    member.close()
}

/// The nonces are fresh, and never stored. `aggregate` verifies the signature.
fn sign(folder: &str, settings: &str, key_name: &str, message: &[u8]) -> Result<()> {
    let share = fs::read_to_string(share_path(folder, key_name));
    let share = share.map_err(|error| format!("cannot read the share of the key {key_name}: {error}"))?;
    let (key, public): (KeyPackage, PublicKeyPackage) = serde_json::from_str(&share).or(Err("the share is damaged"))?;
    let mut member = Member::join(folder, &read_json(Path::new(settings))?)?;
    confirm(&mut member, "key", &public.serialize()?)?;
    confirm(&mut member, "message", message)?;

    let (nonces, offer) = frost::round1::commit(key.signing_share(), &mut OsRng);
    let offers = member.broadcast("offer", &offer.serialize()?)?;
    let package = frost::SigningPackage::new(parse(offers, frost::round1::SigningCommitments::deserialize)?, message);
    let part = frost::round2::sign(&package, &nonces, &key)?;
    let parts = parse(member.broadcast("part", &part.serialize())?, frost::round2::SignatureShare::deserialize)?;
    println!("{}", hex(&frost::aggregate(&package, &parts, &public)?.serialize()?));
    member.close()
}

fn confirm(member: &mut Member, topic: &str, bytes: &[u8]) -> Result<()> {
    match member.broadcast(topic, bytes)?.iter().find(|(_, theirs)| *theirs != bytes) {
        Some((name, _)) => Err(format!("{name} has not confirmed the {topic}").into()),
        None => Ok(()),
    }
}

fn parse<T>(
    messages: Messages,
    read: fn(&[u8]) -> std::result::Result<T, frost::Error>,
) -> Result<BTreeMap<Identifier, T>> {
    let mut parsed = BTreeMap::new();
    for (name, bytes) in messages {
        let message = read(&bytes).map_err(|error| format!("the message of {name} is invalid: {error}"))?;
        parsed.insert(id_of(&name)?, message);
    }
    Ok(parsed)
}

/// It depends only on the name, so it is the same among any signers.
fn id_of(name: &str) -> Result<Identifier> {
    Ok(Identifier::derive(name.as_bytes())?)
}

/// The name is in hexadecimal, so that it cannot point to another folder.
fn share_path(folder: &str, key_name: &str) -> PathBuf {
    Path::new(folder).join(format!("share-{}.json", hex(key_name.as_bytes())))
}

fn read_json(path: &Path) -> Result<Value> {
    let problem =
        |error: &dyn std::fmt::Display| format!("{} is not readable as JSON in UTF-8: {error}", path.display());
    let text = fs::read_to_string(path).map_err(|error| problem(&error))?;
    Ok(serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|error| problem(&error))?)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

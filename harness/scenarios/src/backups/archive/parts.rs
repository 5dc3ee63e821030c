//! Joins the parts of a file that was split, as `split` does. Pure.

use gauntlet_stores::driver::restore::Files;

/// Joins split files. A file is a first part if `is_first_part` recognises its content as the start of an archive or a
/// dump. The files with the next names are appended to it, such as `a.ab` after `a.aa` or `part-10` after `part-9`. A
/// first part is never appended to another file, so two dumps named `shard-1` and `shard-2` stay separate.
pub fn joined(mut files: Files, is_first_part: &dyn Fn(&[u8]) -> bool) -> Files {
    let first_parts: Vec<String> =
        files.iter().filter(|(_, bytes)| is_first_part(bytes)).map(|(path, _)| path.clone()).collect();
    for first in &first_parts {
        let mut last = first.clone();
        let is_part = |path: &String, files: &Files| files.contains_key(path) && !first_parts.contains(path);
        while let Some(next) = successors(&last).into_iter().find(|path| is_part(path, &files)) {
            let part = files.remove(&next).unwrap_or_default();
            files.entry(first.clone()).or_default().extend(part);
            last = next;
        }
    }
    files
}

/// Returns the paths that the next part may have. Each sequence of digits or of lowercase letters in the file name may
/// be the counter, so `a1.x` gives `a1.y`, `a2.x` and `b1.x`, in that order.
fn successors(path: &str) -> Vec<String> {
    let name_begins = path.rfind('/').map_or(0, |slash| slash + 1);
    let bytes = path.as_bytes();
    let class = |at: usize| bytes.get(at).map(|letter| (letter.is_ascii_digit(), letter.is_ascii_lowercase()));
    let ends = (name_begins..bytes.len()).rev().filter(|at| class(*at) != class(at + 1));
    ends.filter_map(|end| incremented(bytes.to_vec(), end)).filter_map(|next| String::from_utf8(next).ok()).collect()
}

/// Adds one to the counter that ends at the index `last_place`. A counter of digits grows from `9` to `10`, but one of
/// letters has no successor after `z`.
fn incremented(mut name: Vec<u8>, last_place: usize) -> Option<Vec<u8>> {
    let (lowest, highest) = match name[last_place] {
        b'0'..=b'9' => (b'0', b'9'),
        b'a'..=b'z' => (b'a', b'z'),
        _ => return None,
    };
    let places = name[..=last_place].iter().rev().take_while(|letter| (lowest..=highest).contains(*letter)).count();
    let first_place = last_place + 1 - places;
    for place in (first_place..=last_place).rev() {
        if name[place] < highest {
            name[place] += 1;
            return Some(name);
        }
        name[place] = lowest;
    }
    name.insert(first_place, b'1');
    Some(name).filter(|_| lowest == b'0')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_follow_their_beginning_in_the_order_of_their_names() {
        // A capital letter as content marks a first part.
        for (files, expected) in [
            ("d.gz.aa=A d.gz.ab=b d.gz.ac=c", "d.gz.aa=Abc"),
            ("xaz=A xba=b", "xaz=Ab"),
            ("2027-p9.bin=A 2027-p10.bin=b", "2027-p9.bin=Ab"),
            ("d.099=A d.100=b", "d.099=Ab"),
            ("d.aa=A d.ac=c", "d.aa=A d.ac=c"),
            ("shard-1=A shard-2=B", "shard-1=A shard-2=B"),
            ("d.log=b d.sql=A", "d.log=b d.sql=A"),
            ("3001.dat=a 3002.dat=b", "3001.dat=a 3002.dat=b"),
        ] {
            let parse = |text: &str| -> Files {
                let pairs = text.split(' ').filter_map(|word| word.split_once('='));
                pairs.map(|(path, content)| (path.to_owned(), content.into())).collect()
            };
            assert_eq!(joined(parse(files), &|bytes| bytes[0].is_ascii_uppercase()), parse(expected), "{files}");
        }
    }
}
